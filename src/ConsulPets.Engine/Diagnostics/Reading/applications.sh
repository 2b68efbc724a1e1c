# shellcheck shell=sh
# shellcheck disable=SC2086 # An entrance and the options of curl are lists of words.
# Each entrance gets one line: its index, whether the certificate lacks the name, the exit code of curl or a word for DNS, and what else is known.
# A Service follows a server that has just restarted with a delay, so a step has three attempts.
# OpenSSL's verification result is at most 1 if only the name is wrong. The Pod then reads without that comparison.

command -v curl > /dev/null || { echo 'the image of the servers lacks curl'; exit 127; }
printf %s "$CA" > /consul/applications/ca.crt

# The arguments are options of curl, and a URL.
get() {
  reply=$(curl -sS --noproxy '*' --connect-timeout 4 -m 12 $1 -w '\n%{ssl_verify_result} %{http_code} %{time_connect}' "$2" 2>&1)
  code=$?
  facts=$(printf %s "$reply" | tail -n 1)
  line="$code $facts $(printf %s "$reply" | sed '$d' | grep . | head -n 1 | cut -c 1-200)"
}

# The arguments of api and dns are a scheme, a host, and a port.
api() {
  get "$TRUST" "$1://$2:$3/v1/catalog/service/consul"
  case "$code $facts" in 51\ * | 60\ [01]\ *) name=other; get -k "$1://$2:$3/v1/catalog/service/consul" ;; esac
  case "$code $facts" in 0\ *\ 200\ * | 0\ *\ 403\ *) ;; *) false ;; esac
}
dns() {
  line=unasked
  command -v nslookup > /dev/null && command -v getent > /dev/null || return 0
  line=unresolved
  for address in $(getent hosts "$2" | cut -d ' ' -f 1 | head -n 3); do
    case $(nslookup -port="$3" -timeout=3 "$QUESTION." "$address" 2>&1) in
      *Name:* | *canonical*) line=answered; return ;;
      *NXDOMAIN*) line=nxdomain; [ "$ACLS" = True ]; return ;;
      *SERVFAIL*) line='error SERVFAIL' ;;
      *REFUSED*) line='error REFUSED' ;;
      *) line=silent ;;
    esac
  done
  false
}

# The arguments are an index, "api" or "dns", and the arguments of that function.
try() {
  for attempt in 1 2 3; do
    name=own
    $2 $3 $4 $5 && break
    [ $attempt = 3 ] || sleep 2
  done
  printf '%s\n' "$1 $name $line" >> /dev/termination-log
}
for entrance; do try $entrance & done
wait
