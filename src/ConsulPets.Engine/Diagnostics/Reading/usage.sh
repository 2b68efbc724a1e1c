# shellcheck shell=sh
# Prints the disk of the folder in $0, the memory, and two readings of the CPU. The files are those of control groups 1 and 2.
df -Pk "$0"
cd /sys/fs/cgroup || exit 0
grep -s '' /proc/uptime cpu.stat cpuacct/cpuacct.usage
sleep 1
grep -s '' /proc/uptime cpu.stat cpuacct/cpuacct.usage memory.current memory/memory.usage_in_bytes
grep -s inactive_file memory.stat memory/memory.stat
true
