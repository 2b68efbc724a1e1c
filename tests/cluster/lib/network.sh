# shellcheck shell=bash
# Creates and removes bridges, addresses, kernel settings, and firewall rules.
#
# All nodes share the network of the machine, and each has an address on one bridge. A
# node cannot use a loopback address, and some kernels have no dummy devices. All Pods
# are on another bridge, so they need no routes.

kernel_settings_record="$state_directory/kernel-settings"
firewall_chain="CONSULPETS-FORWARD"

create_network() {
  create_node_bridge "$1"
  create_pod_bridge
  save_kernel_settings
  # Answers from a cluster IP cross the bridge directly. The firewall must see them to
  # restore their address.
  set_kernel_setting net.ipv4.ip_forward 1
  set_kernel_setting net.bridge.bridge-nf-call-iptables 1
  allow_forwarding
}

create_node_bridge() {
  local node
  ip link show "$node_bridge" >/dev/null 2>&1 || ip link add "$node_bridge" type bridge
  ip link set "$node_bridge" up
  for node in $(seq "$1"); do
    ip address replace "$(node_address "$node")/32" dev "$node_bridge"
  done
  ip address replace "$dns_address/32" dev "$node_bridge"
  # This bridge has no ports. Without the route, a request to a deleted Service would leave the machine.
  ip route replace "$service_network" dev "$node_bridge"
}

# The CNI plugin could create the bridge, but three nodes would do so at the same time.
# Without a fixed hardware address, a bridge uses the lowest one of its ports. It would
# change with each Pod, and the other Pods would lose their gateway.
create_pod_bridge() {
  ip link show "$pod_bridge" >/dev/null 2>&1 || ip link add "$pod_bridge" address 02:00:0a:f4:00:01 type bridge
  ip address replace "$pod_gateway/${pod_network#*/}" dev "$pod_bridge"
  ip link set "$pod_bridge" up
}

# kube-proxy changes the last two settings.
save_kernel_settings() {
  local setting
  [ ! -f "$kernel_settings_record" ] || return 0
  # The bridge setting needs this module, which can also be built into the kernel.
  modprobe -q br_netfilter 2>/dev/null || true
  for setting in net.ipv4.ip_forward net.bridge.bridge-nf-call-iptables net.ipv4.conf.all.route_localnet; do
    if [ -r "$(kernel_setting_file "$setting")" ]; then
      echo "$setting $(cat "$(kernel_setting_file "$setting")")"
    fi
  done >"$kernel_settings_record"
}

kernel_setting_file() { echo "/proc/sys/${1//.//}"; }

set_kernel_setting() {
  local file
  file=$(kernel_setting_file "$1")
  if [ -w "$file" ]; then echo "$2" >"$file"; fi
}

restore_kernel_settings() {
  local setting value
  [ -f "$kernel_settings_record" ] || return 0
  while read -r setting value; do
    set_kernel_setting "$setting" "$value"
  done <"$kernel_settings_record"
  rm -f "$kernel_settings_record"
}

# Pods reach each other and this machine, and nothing else. If Docker is installed, the
# firewall refuses all forwarding without the first rule.
allow_forwarding() {
  iptables -w -n -L "$firewall_chain" >/dev/null 2>&1 || iptables -w -N "$firewall_chain"
  iptables -w -F "$firewall_chain"
  iptables -w -A "$firewall_chain" -o "$pod_bridge" -j ACCEPT
  iptables -w -A "$firewall_chain" -i "$pod_bridge" -j REJECT
  iptables -w -C FORWARD -j "$firewall_chain" 2>/dev/null || iptables -w -I FORWARD -j "$firewall_chain"
}

remove_network() {
  remove_pod_links
  local bridge
  for bridge in "$pod_bridge" "$node_bridge"; do
    ip link delete "$bridge" 2>/dev/null || true
  done
  remove_firewall_rules
  restore_kernel_settings
}

# The link of a Pod normally ends with its last process, unless another process uses the
# network namespace.
remove_pod_links() {
  local link
  for link in $(pod_links); do
    ip link delete "$link" 2>/dev/null || true
  done
}

pod_links() {
  ip -o link show master "$pod_bridge" 2>/dev/null | sed -E 's/^[0-9]+: ([^@:]+).*/\1/'
}

# The chains of kube-proxy and of this file.
own_chain_pattern="(KUBE-[A-Z0-9-]+|$firewall_chain)"

remove_firewall_rules() {
  local tool table
  for tool in iptables ip6tables; do
    command -v "$tool" >/dev/null || continue
    for table in nat filter mangle; do
      remove_rules_of_table "$tool" "$table" || true
    done
  done
}

# A chain can only be deleted if no rule refers to it. So the rules of other chains go
# first, then the rules in these chains, then the chains.
remove_rules_of_table() {
  local tool="$1" table="$2" saved rule chain
  saved=$("$tool-save" -t "$table" 2>/dev/null) || return 0
  while read -r rule; do
    # xargs understands the quotes that iptables-save writes.
    xargs "$tool" -w -t "$table" -D <<<"${rule#-A }" || true
  done < <(grep -E "^-A .* -j $own_chain_pattern( |\$)" <<<"$saved" | grep -vE "^-A $own_chain_pattern ")
  for chain in $(chains_of_table "$saved"); do "$tool" -w -t "$table" -F "$chain"; done
  for chain in $(chains_of_table "$saved"); do "$tool" -w -t "$table" -X "$chain"; done
}

chains_of_table() {
  sed -nE "s/^:$own_chain_pattern .*/\1/p" <<<"$1"
}

leftover_firewall_rules() {
  local tool
  for tool in iptables ip6tables; do
    "$tool-save" 2>/dev/null | grep -E "^(:|-A .*)$own_chain_pattern" || true
  done
}

leftover_links() {
  ip -o link show | sed -E 's/^[0-9]+: ([^@:]+).*/\1/' | grep -xE "$pod_bridge|$node_bridge" || true
}
