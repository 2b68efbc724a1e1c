# shellcheck shell=sh
# shellcheck disable=SC2012,SC2020,SC2086 # Consul chooses the names of these files, and tr gets sets of characters.
# Prints the versions of Consul in the Raft data on the volume $0, and the word "acls" if the data has the ID of the policy global-management.
# The metadata has no capital letter, and the fields around it do. So splitting at capitals separates it from the metadata of other services.
# In MessagePack, the byte 247 (octal) precedes the key "version". The data can be in a folder of the volume.

export LC_ALL=C
for raft in "$0"/raft "$0"/*/raft "$0"/*/*/raft; do
  [ -d "$raft" ] || continue
  cd "$raft" || exit 1
  snapshot=$(ls -t snapshots/*[0-9]/state.bin 2> /dev/null | head -n 1)
  if [ -e raft.db ]; then log=raft.db; echo unordered; else log=$(ls wal/*.wal 2> /dev/null); fi
  for file in $snapshot $log; do [ -r "$file" ] || exit 1; done
  cat /dev/null $snapshot $log | tr -s '\000A-Z' '\n' | grep -aq 00000000-0000-0000-0000-000000000001 && echo acls
  cat /dev/null $snapshot $log | tr -s '\000A-Z' '\n' | grep -a serf_protocol_current | tr '@\247' ' @' | tr -c 'a-z0-9.@\n' ' ' |
    grep -oE '@version [0-9]+\.[0-9]+\.[0-9]+' | cut -d ' ' -f 2 | uniq | tail -n 200
done > /dev/termination-log
