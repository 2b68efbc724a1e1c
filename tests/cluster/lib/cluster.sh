# shellcheck shell=bash
# Starts, checks, and stops the cluster.

parameters_record="$state_directory/parameters"

cluster_parameters() {
  printf 'nodes=%s\nkubernetes=%s\nconsul=%s\nfiles=%s\n' "$node_count" "$kubernetes_binaries" "$consul_binary" "${CONSULPETS_CONSUL_FILES:-}"
  printf 'gates=%s\n' "$feature_gates"
}

# recorded_parameter NAME: prints a parameter of the running cluster, if there is one.
recorded_parameter() {
  sed -n "s/^$1=//p" "$parameters_record" 2>/dev/null || true
}

# Whether the running cluster has the requested parameters, including its programs.
has_these_parameters() {
  [ -f "$parameters_record" ] && [ "$(cat "$parameters_record")" = "$(cluster_parameters)" ]
}

cluster_is_healthy() {
  [ -z "$(cluster_faults)" ]
}

# Prints one line for each problem.
cluster_faults() {
  local name nodes
  nodes=$(recorded_parameter nodes)
  [ -n "$nodes" ] || {
    echo "no cluster has started completely in $state_directory"
    return 0
  }
  for name in $(recorded_processes); do
    is_running "$name" || echo "$name is not running"
  done
  api_server_is_ready || {
    echo "the API server is not ready"
    return 0
  }
  all_nodes_are_ready "$nodes" || echo "some of the $nodes nodes are not ready"
  dns_answers || echo "DNS does not respond"
}

bring_up_cluster() {
  local began=$SECONDS
  mkdir -p "$state_directory" "$log_directory"
  refuse_foreign_processes
  create_control_groups "$node_count"
  create_network "$node_count"
  create_pki
  write_kubeconfig admin "$admin_kubeconfig"
  create_control_plane_kubeconfigs
  hold_volume_mounts
  start_etcd
  start_api_server
  start_nodes
  wait_for_api_server
  say "the API server is ready after $((SECONDS - began)) s"
  start_controllers
  apply_cluster_objects
  wait_for_nodes "$node_count"
  say "$node_count nodes are ready after $((SECONDS - began)) s"
  wait_until 30 "DNS" dns_answers || fail "DNS does not respond: see $log_directory/dns.log"
  wait_until 30 "the default service account" default_account_exists || fail "the service account controller does not work"
  cluster_parameters >"$parameters_record"
  say "the cluster is running after $((SECONDS - began)) s"
}

# The ports are fixed. If another API server used them, the tests would change that cluster.
refuse_foreign_processes() {
  local port
  for port in "$api_server_port" "${etcd_client_address##*:}"; do
    if ss -Hltn "sport = :$port" | grep -q .; then
      fail "another program uses port $port: stop it first"
    fi
  done
}

# The nodes start at the same time as the API server. A kubelet reports the images that it
# finds at its start, and later ones only after 30 seconds.
start_nodes() {
  local node import imports=()
  for node in $(seq "$node_count"); do
    prepare_node "$node"
    start_containerd "$node"
  done
  for node in $(seq "$node_count"); do
    wait_for_containerd "$node"
    import_images "$(containerd_socket "$node")" 9>&- &
    imports+=("$!")
  done
  for import in "${imports[@]}"; do
    wait "$import" || fail "cannot import the images"
  done
  for node in $(seq "$node_count"); do
    start_kubelet "$node"
  done
}

start_controllers() {
  start_controller_manager
  start_scheduler
  start_proxy
  start_dns
  start_process volume-permissions bash "$cluster_scripts/watchers/volume-permissions.sh" \
    "$admin_kubeconfig" "$state_directory/volumes"
}

default_account_exists() {
  admin_kubectl get serviceaccount default >/dev/null 2>&1
}

# Kills all processes, because all data is deleted anyway. The daemons end first, so
# that they do not restart other processes.
tear_down_cluster() {
  local name
  for name in $(recorded_processes); do
    kill_process "$name"
  done
  kill_cluster_processes || say "some processes are still running"
  remove_network
  unmount_leftovers
  remove_control_groups
  remove_mount_points
  if [ -z "$(leftover_mounts)" ]; then rm -rf "$state_directory"; fi
}

# Prints one line for each thing that the cluster left behind.
cluster_leftovers() {
  local pid root
  for pid in $(cluster_process_ids); do
    echo "process $pid: $(tr '\0' ' ' <"/proc/$pid/cmdline" 2>/dev/null | cut -c1-120)"
  done
  leftover_mounts | sed 's/^/mount /'
  leftover_links | sed 's/^/network interface /'
  leftover_firewall_rules | sed 's/^/firewall rule /'
  for root in $(control_group_roots); do
    [ ! -d "$root/$cluster_group_name" ] || echo "control group $root/$cluster_group_name"
  done
  [ ! -e "$state_directory" ] || echo "folder $state_directory"
}
