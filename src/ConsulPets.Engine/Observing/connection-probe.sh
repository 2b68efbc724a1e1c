# shellcheck shell=sh
# shellcheck disable=SC2016 # Bash expands its own arguments.
# Connects to the host and the port in the arguments, and prints the exit code. Consul waits for the first byte of a
# connection that it has accepted, so that only the timeout ends the command.
# Consul's UBI image lacks nc. Alpine's nc runs until its input has ended too, so cat takes its place.
if command -v bash > /dev/null; then
  set -- bash -c 'exec cat < "/dev/tcp/$0/$1"' "$1" "$2"
elif nc -h 2>&1 | grep -q -e '-e '; then
  set -- nc "$1" "$2" -e "$(command -v cat)"
else
  set -- nc "$1" "$2"
fi
sleep 1.2 | timeout 1 "$@" > /dev/null 2>&1
echo $?
