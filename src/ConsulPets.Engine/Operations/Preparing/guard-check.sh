# shellcheck shell=sh
# Succeeds if the image has the programs of the start guard, and would find the guard before Consul.

for program in dumb-init grep head tr timeout; do
    command -v "$program" > /dev/null || exit
done
IFS=:
for folder in $PATH; do
    [ "$folder" != /usr/local/sbin ] || exit 0
    [ ! -x "$folder/consul" ] || break
done
exit 1
