# shellcheck shell=sh
# shellcheck disable=SC2016 # Bash expands its own arguments.
# Resolves the host of each pair of host and port in the arguments, and connects unless the port is 0. It sends no data.
# Each line of output has the number of a pair, a TrafficOutcome, and the first addresses of the host.
# nslookup cannot replace getent, because it ignores /etc/hosts, and that of BusyBox also ignores the search path.
# Alpine's nc reports a refusal only with -vv. BusyBox's timeout would leave a zombie in the application's Pod.

export LC_ALL=C
has() { command -v "$1" > /dev/null; }
has getent || { echo 'the image lacks getent' >&2; exit 127; }
if has nc; then
  case $(nc -h 2>&1) in
    *-z*) connect() { nc -vv -n -z -w 4 "$1" "$2"; } ;;
    *) connect() { nc -w 4 "$1" "$2" -e true; } ;;
  esac
elif has bash && has timeout; then
  connect() { timeout 4 bash -c 'exec 3<> "/dev/tcp/$0/$1"' "$1" "$2"; }
else
  echo 'the image lacks nc, or bash and timeout' >&2
  exit 127
fi

# An old getent exits with 1, because it does not know ahosts.
lookup() { getent ahosts "$1" || { [ $? = 1 ] && getent hosts "$1"; }; }

# Unlike glibc, musl skips the search path if a name has as many dots as ndots. That must not count against the DNS of
# the cluster, or against an application with another resolver than this short-lived Pod.
search() {
  case $1 in *.) return ;; esac
  [ "$1" = kubernetes.default.svc ] || [ "${is_substitute:-}" ] || return
  while read -r keyword domains; do
    [ "$keyword" = search ] && for domain in $domains; do lookup "$1.${domain%.}." && return; done
  done < /etc/resolv.conf
}

resolve() {
  case $1 in
    *:*) echo "$1" ;;
    *[!0-9.]*) lookup "$1" || search "$1" ;;
    *) echo "$1" ;;
  esac 2> /dev/null | {
    set --
    while read -r address _; do
      case " $* " in *" $address "*) ;; *) [ $# = 4 ] || set -- "$@" "$address" ;; esac
    done
    echo "$*"
  }
}

try() {
  addresses=$(resolve "$2")
  outcome=NotResolved
  for address in $addresses; do
    [ "$3" = 0 ] && outcome=Resolved && break
    reply=$(connect "$address" "$3" 2>&1 < /dev/null)
    case "$? $reply" in
      0\ *) outcome=Connected; break ;;
      *refused*) outcome=Refused ;;
      124\ * | *timed\ out* | *TIMEOUT*) outcome=TimedOut ;;
      *nreachable* | *No\ route*) outcome=Unreachable ;;
      *) outcome=Unknown ;;
    esac
  done
  echo "$1 $outcome $addresses"
}

index=0
while [ $# -gt 0 ]; do
  try "$index" "$1" "$2" &
  index=$((index + 1))
  shift 2
done
wait
