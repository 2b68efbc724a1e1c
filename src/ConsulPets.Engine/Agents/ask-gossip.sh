# shellcheck shell=sh
# shellcheck disable=SC2016 # Bash expands its own arguments.
# Sends the Base64 request $0 to each pair of host and port in the arguments, all at once.
# Each line of output has the number of a pair, and either a part of the response in Base64 or "!" for no connection.

command -v base64 > /dev/null && command -v timeout > /dev/null || exit 1
if command -v nc > /dev/null; then
  connect() { timeout 5 nc -w 2 "$1" "$2"; [ $? -ne 1 ]; }
elif command -v bash > /dev/null; then
  connect() { timeout 4 bash -c 'exec 3<> "/dev/tcp/$0/$1" || exit; cat >&3; timeout 2 cat <&3; exit 0' "$1" "$2"; }
else
  echo 'the image has neither nc nor bash' >&2
  exit 1
fi

exec 4>&1
index=0
while [ $# -gt 0 ]; do
  # Each line is one write, so that the lines of different responses do not mix.
  { echo "$0" | base64 -d | connect "$1" "$2" 2> /dev/null 4>&- || echo "$index !" >&4; } |
    head -c 8000000 | base64 | while read -r line; do echo "$index $line"; done &
  index=$((index + 1))
  shift 2
done
wait
