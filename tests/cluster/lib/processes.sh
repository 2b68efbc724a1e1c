# shellcheck shell=bash
# Starts and stops daemons.
#
# Each daemon has a file with its process ID and start time, because the kernel can reuse
# an ID. All processes are in one control group, including those that daemons start. So
# down.sh finds them even if their daemon has crashed.

process_records="$state_directory/processes"
cluster_group_name="consulpets-cluster"

# Prints the mounted hierarchies of version 1, or the one of version 2.
control_group_roots() {
  if [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ]; then
    echo /sys/fs/cgroup
  else
    awk '$3 == "cgroup" || $3 == "cgroup2" { print $2 }' /proc/mounts
  fi
}

# Prints the hierarchy that tracks the processes.
tracking_root() {
  if [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ]; then
    echo /sys/fs/cgroup
  else
    awk '$3 == "cgroup" && "," $4 "," ~ /,pids,/ { print $2; exit }' /proc/mounts
  fi
}

# The daemons have one group, and the Pods of each node have another. In version 2, only
# groups without children can have processes.
create_control_groups() {
  local root node
  for root in $(control_group_roots); do
    mkdir -p "$root/$cluster_group_name/daemons"
    for node in $(seq "$1"); do
      mkdir -p "$root/$cluster_group_name/pods/$(node_name "$node")"
    done
  done
  share_controllers
  inherit_processor_sets
  raise_processor_share
}

# On a busy machine, Linux gives each session and each top-level group the same processor time.
# So all Pods together would get no more than one server of a sandbox.
raise_processor_share() {
  local root
  for root in $(control_group_roots); do
    if [ -w "$root/$cluster_group_name/cpu.shares" ]; then echo 4096 >"$root/$cluster_group_name/cpu.shares"; fi
    if [ -w "$root/$cluster_group_name/cpu.weight" ]; then echo 400 >"$root/$cluster_group_name/cpu.weight"; fi
  done
}

# In version 2, each level must enable the controllers for the next one.
share_controllers() {
  local group controller
  [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ] || return 0
  for group in "" "/$cluster_group_name" "/$cluster_group_name/pods"; do
    while read -r -d ' ' controller; do
      echo "+$controller" 2>/dev/null >"/sys/fs/cgroup$group/cgroup.subtree_control" || true
    done < <(tr '\n' ' ' <"/sys/fs/cgroup$group/cgroup.controllers")
  done
}

# In version 1, a new cpuset is empty and accepts no process.
inherit_processor_sets() {
  local root group parent file
  root=$(awk '$3 == "cgroup" && "," $4 "," ~ /,cpuset,/ { print $2; exit }' /proc/mounts)
  [ -n "$root" ] || return 0
  while read -r group; do
    parent=$(dirname "$group")
    for file in cpuset.cpus cpuset.mems; do
      [ -n "$(cat "$group/$file")" ] || cat "$parent/$file" >"$group/$file"
    done
  done < <(find "$root/$cluster_group_name" -type d)
}

# Prints field 22 of the status: the start time in ticks since boot. The command name in
# field 2 can contain spaces, so everything up to its ")" is removed first.
process_start_time() {
  local line
  read -r line 2>/dev/null <"/proc/$1/stat" || return 1
  awk '{ print $20 }' <<<"${line##*) }"
}

# start_process NAME COMMAND...: starts a daemon in its own session.
start_process() {
  local name="$1" pid
  shift
  mkdir -p "$process_records" "$log_directory"
  (
    echo "$BASHPID" >"$(tracking_root)/$cluster_group_name/daemons/cgroup.procs"
    # Most daemons are Go programs, which collect garbage less often with this setting.
    GOGC=400 exec setsid "$@"
  ) </dev/null >>"$log_directory/$name.log" 2>&1 9>&- &
  pid=$!
  echo "$pid $(process_start_time "$pid" || echo 0)" >"$process_records/$name"
}

is_running() {
  local pid started
  [ -f "$process_records/$1" ] || return 1
  read -r pid started <"$process_records/$1" || return 1
  [ "$(process_start_time "$pid")" = "$started" ] && [ "$(process_state "$pid")" != Z ]
}

process_state() {
  local line
  read -r line 2>/dev/null <"/proc/$1/stat" || return 0
  line="${line##*) }"
  echo "${line%% *}"
}

process_id() {
  local pid
  read -r pid _ <"$process_records/$1"
  echo "$pid"
}

# kill_process NAME: kills a daemon that is still running.
kill_process() {
  if is_running "$1"; then kill -KILL "$(process_id "$1")" 2>/dev/null || true; fi
}

recorded_processes() {
  [ -d "$process_records" ] || return 0
  find "$process_records" -type f -printf '%f\n' | sort
}

# Prints the IDs of all processes in the control group.
cluster_process_ids() {
  local root
  root=$(tracking_root)
  [ -d "$root/$cluster_group_name" ] || return 0
  find "$root/$cluster_group_name" -name cgroup.procs -exec cat {} + 2>/dev/null | sort -u
}

no_cluster_process() { [ -z "$(cluster_process_ids)" ]; }

# Repeats this because new processes can start in the meantime.
kill_cluster_processes() {
  local attempt pid
  for attempt in 1 2 3 4 5; do
    for pid in $(cluster_process_ids); do
      kill -KILL "$pid" 2>/dev/null || true
    done
    if wait_until 2 "processes to end (try $attempt)" no_cluster_process; then return 0; fi
  done
  return 1
}

# A group with children cannot be deleted, so the children go first.
remove_control_groups() {
  local root
  for root in $(control_group_roots); do
    [ -d "$root/$cluster_group_name" ] || continue
    find "$root/$cluster_group_name" -depth -type d -exec rmdir {} + 2>/dev/null || true
  done
}
