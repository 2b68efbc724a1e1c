#!/bin/sh
# usage: destination.sh upload | write OBJECT | confirm OBJECT | list | read OBJECT
#
# Works with the backups in $DESTINATION, a path of rclone. It runs in the image of rclone, with
# the variables that define the remote. An object is NAMESPACE/SERIES/FILE.
set -eu
umask 077

# The Secret can override these. A mistyped bucket must not be created, and memory is small.
# With KMS, an ETag is not a checksum, so this script compares the content itself.
for setting in CONFIG=/dev/null CACHE_DIR=/tmp LOG_LEVEL=ERROR RETRIES=1 LOW_LEVEL_RETRIES=4 CONTIMEOUT=15s \
  S3_NO_CHECK_BUCKET=true AZUREBLOB_NO_CHECK_CONTAINER=true GCS_NO_CHECK_BUCKET=true \
  IGNORE_CHECKSUM=true S3_USE_MULTIPART_ETAG=false \
  AZUREBLOB_UPLOAD_CONCURRENCY=4 MULTI_THREAD_STREAMS=0 BUFFER_SIZE=4M; do
  env | grep -q "^RCLONE_${setting%=*}=" || export "RCLONE_$setting"
done
log=/tmp/rclone.log
differs="its content differs"

# fail WHAT: ends with the last error of rclone, without credentials. URLs can be signed. An error
# of Azure has many lines, and ends with the body of the response.
fail() {
  reason=$(awk '/^[0-9\/]+ [0-9:]+ / { last = "" } !/^-+$/ { last = last $0 "\n" } END {
    $0 = last
    for (name in ENVIRON)
      if (name ~ /KEY|SECRET|PASS|TOKEN|SAS|CREDENTIAL|CONNECTION/ && length(ENVIRON[name]) > 3 || name ~ /^RCLONE_CONFIG_/ && ENVIRON[name] ~ /=|:\/\/.*@/)
        while ((at = index($0, ENVIRON[name])) > 0) $0 = substr($0, 1, at - 1) "*" substr($0, at + length(ENVIRON[name]))
    gsub(/\n/, " "); sub(/^[0-9\/]+ [0-9:]+ +[A-Z]+ *: (Attempt [^:]*: )?/, ""); sub(/ *(<\?xml.*)?$/, "")
    gsub(/\?[^ "]+/, ""); print substr($0, 1, 700) }' "$log")
  echo "$1: $reason" >&2
  report "failed: $1: $reason"
  exit 1
}

# report RESULT: writes the termination message. An upload names the backups of the volume that the destination has.
report() {
  {
    if [ -n "${state-}" ]; then
      printf 'uploaded:'
      for stored in "$SET"-*Z.snap; do
        if grep -qsxF "$stored" "$state"-*; then printf ' %s' "${stored#"$SET-"}"; fi
      done
      echo
    fi
    echo "$1"
  } >/dev/termination-log
}

# Follows remotes that wrap another one, as RemoteSettings does.
encrypts() {
  remote=$DESTINATION
  for _ in 1 2 3 4 5 6 7 8; do
    prefix=RCLONE_CONFIG_$(echo "${remote%%:*}" | tr '[:lower:]' '[:upper:]')
    if [ "$(variable "${prefix}_TYPE")" = crypt ]; then
      case $(variable "${prefix}_NO_DATA_ENCRYPTION" || variable RCLONE_CRYPT_NO_DATA_ENCRYPTION) in [1Tt]*) ;; *) return 0 ;; esac
    fi
    remote=$(variable "${prefix}_REMOTE") || break
  done
  return 1
}

variable() {
  awk -v name="$1" 'BEGIN { if (ENVIRON[name] == "") exit 1; print ENVIRON[name] }'
}

# A cloud identity can be missing during the first seconds of a Pod.
wait_for_identity() {
  env | grep -qE '^RCLONE_[A-Z0-9_]*_ENV_AUTH=true' || return 0
  for _ in 1 2 3 4; do
    rclone lsf --low-level-retries 1 "$DESTINATION/$NAMESPACE" >/dev/null 2>&1 && break
    [ $? != 3 ] || break
    sleep 5
  done
}

# send FILE OBJECT: copies a file, and compares the content. It never replaces an object.
send() {
  rclone copyto --ignore-existing "$1" "$DESTINATION/$2" 2>"$log" || fail "Cannot write to $DESTINATION"
  if ! rclone cat "$DESTINATION/$2" 2>"$log" | cmp -s - "$1"; then
    [ -s "$log" ] || echo "$differs" >"$log"
    fail "Cannot verify $DESTINATION/$2"
  fi
}

# enqueue FILE: gives a backup its series, and notes it for the upload. A series has the backups of
# one life of the data. It ends with a loss, or if no server is left from the previous backup.
enqueue() {
  meta=$(gzip -dc "$1" 2>/dev/null | head -c 65536 | tr -d '\0' | grep -m 1 '"Configuration"') || return 0
  index=$(echo "$meta" | sed -E 's/.*"Index":([0-9]+).*/\1/')
  servers=$(echo "$meta" | grep -oE '[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}' | tr '\n' '|')
  read -r series last_index last_servers last_file <"$state" || series="" last_file=""
  if [ "$last_file" != "$1" ] && [ -e "$last_file.keep" ]; then series=""; fi
  if [ -z "$series" ] || [ "$index" -lt "$last_index" ] || ! echo "$last_servers" | grep -qE "${servers%|}"; then
    series=$(date -u +%Y%m%d)-$(cut -c 1-8 /proc/sys/kernel/random/uuid)
  fi
  grep -q "^$1 " "$state.queue" || echo "$1 $series" >>"$state.queue"
  echo "$series $index $servers $1" >"$state.new"
  mv "$state.new" "$state"
}

# deliver FILE SERIES: uploads a backup with the manifest of its set. The list of a series is on the
# volume, so a run deletes only what this volume has uploaded and verified.
deliver() {
  send "$1" "$NAMESPACE/$2/$1"
  if [ -s /manifest/manifest.yaml ]; then
    rclone copyto --ignore-existing --copy-links /manifest/manifest.yaml "$DESTINATION/$NAMESPACE/$2/${1%.snap}.yaml" 2>"$log" ||
      fail "Cannot write the manifest to $DESTINATION"
  fi
  list=$state-$2
  touch "$list"
  echo "$1" | sort -u - "$list" >"$state.new"
  mv "$state.new" "$list"
  sed -i "/^$1 /d" "$state.queue"

  # An account need not be allowed to delete.
  while [ "$(wc -l <"$list")" -gt "$KEEP_REMOTE" ]; do
    old=$(grep -vxF "$newest" "$list" | head -n 1)
    if ! { delete "$NAMESPACE/$2/$old" && delete "$NAMESPACE/$2/${old%.snap}.yaml"; }; then
      echo "Old backups stay in $DESTINATION, because they cannot be deleted." >&2
      break
    fi
    sed -i "/^$old$/d" "$list"
  done
}

# Exit codes 3 and 4 mean that the object does not exist.
delete() {
  rclone deletefile "$DESTINATION/$1" 2>"$log" || case $? in 3 | 4) ;; *) return 1 ;; esac
}

# Takes the backups that the destination no longer has from the lists, and notes a loss of the last
# upload. Another Pod has made it, so this also finds uploads that end in their own Pod. The note has
# the name of the Job, so that its second attempt fails too.
forget_missing() {
  read -r series _ <"$state" || return 0
  for list in "$state"-*; do
    [ -s "$list" ] || continue
    rclone lsf "$DESTINATION/$NAMESPACE/${list#"$state-"}" >/tmp/present 2>"$log" || [ $? = 3 ] || return 0
    last=$(tail -n 1 "$list")
    if [ "$list" = "$state-$series" ] && ! grep -qxF "$last" /tmp/present; then echo "$job $last" >"$state.lost"; fi
    awk 'FILENAME == ARGV[1] { present[$0]; next } $0 in present' /tmp/present "$list" >"$state.new"
    mv "$state.new" "$list"
  done
}

# Tries each backup in the queue, the newest first. An object with other content never becomes right.
deliver_all() {
  for entry in $(sort -r "$state.queue" | tr ' ' /); do
    if [ ! -f "${entry%/*}" ]; then
      sed -i "/^${entry%/*} /d" "$state.queue"
    elif ! (deliver "${entry%/*}" "${entry#*/}"); then
      problem=$(tail -n 1 /dev/termination-log)
      if grep -qxF "$differs" "$log"; then sed -i "/^${entry%/*} /d" "$state.queue"; fi
      [ "${entry%/*}" != "$newest" ] || break
    fi
  done
}

upload() {
  cd /backups
  if command -v flock >/dev/null; then
    exec 9>.lock
    flock 9
  fi
  state=.upload-$(echo "$DESTINATION" | md5sum | cut -c 1-8)
  touch "$state" "$state.queue"
  if [ "${ENCRYPTED-}" = true ] && ! encrypts; then
    echo "its Secret no longer encrypts the backups" >"$log"
    fail "Nothing was uploaded to $DESTINATION"
  fi
  job=$(variable HOSTNAME || echo none)
  job=${job%-*}
  forget_missing

  # A node with a wrong clock can have left a backup from the future.
  files=$(printf '%s\n' "$SET"-????????T??????Z.snap | awk -v now="$SET-$(date -u +%Y%m%dT%H%M%SZ).snap" '$0 <= now')
  newest=$(echo "$files" | tail -n 1)

  # Backups from a time with another destination, or with none, stay here.
  noted=""
  if grep -qsxF "$state" .destination; then read -r _ _ _ noted <"$state" || true; else : >"$state.queue"; fi
  echo "$state" >.destination
  for file in $(echo "$files" | awk -v noted="${noted:-$newest}" -v newest="$newest" '$0 > noted || $0 == newest'); do
    enqueue "$file"
  done
  if ! grep -q "^$newest " "$state.queue"; then
    echo "it is not a snapshot" >"$log"
    fail "Cannot upload $newest"
  fi
  deliver_all
  if [ -n "${problem-}" ]; then
    report "$problem"
    exit 1
  fi
  if missing=$(grep -s "^$job " "$state.lost"); then
    echo "either the remote ends in a folder of the Pod, its password has changed, or something has deleted the backup" >"$log"
    fail "The previous upload ${missing#* } is no longer in $DESTINATION"
  fi
  report "done"
}

write() {
  echo "$1" >/tmp/check
  send /tmp/check "$1"
}

# Runs in another Pod than write.
confirm() {
  if [ "$(rclone cat "$DESTINATION/$1" 2>/dev/null)" != "$1" ]; then
    echo "another Pod cannot read it. The remote probably ends in a local folder, which vanishes with its Pod" >"$log"
    fail "The test object did not reach $DESTINATION"
  fi
  rclone lsf "$DESTINATION/$NAMESPACE" >/dev/null 2>"$log" || fail "Cannot list $DESTINATION"
  rclone deletefile "$DESTINATION/$1" 2>"$log" || report "cannot delete"
}

# To rclone, a missing object is an empty folder.
download() {
  rclone cat --error-on-no-transfer "$DESTINATION/$1" 2>"$log" && return
  case $? in 3 | 4 | 9) echo "it does not exist" >"$log" ;; esac
  fail "Cannot read $DESTINATION/$1"
}

wait_for_identity
case $1 in
  upload) upload ;;
  write) write "$2" ;;
  confirm) confirm "$2" ;;
  list) rclone lsf --recursive --max-depth 3 --files-only --format ps --separator ' ' "$DESTINATION" 2>"$log" || fail "Cannot list $DESTINATION" ;;
  read) download "$2" ;;
esac
