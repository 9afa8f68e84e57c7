#!/bin/sh
# Pi-Controller's join file. Copy it to the boot partition of a new card, under the name vendor-data.
# The Pi then gets Pi-Controller from a node of the mesh, and joins. Keep the file secret: it holds a join token.
set -u

# Filled in by the node that makes the file.
token=
# The HTTPS origins of the mesh's nodes, with spaces between them.
origins=
root_certificate=
# When the file was made, in Unix seconds.
made=0

file=/boot/firmware/vendor-data
errors=/boot/firmware/pi-controller-errors.txt
heading='This Pi has not joined the mesh yet, and keeps trying.'
retry_seconds=15

# cloud-init runs its own copy of this file early in every boot, and waits for it. So a service does the work, from the file on
# the card, which somebody may have replaced since. It waits for Imager's settings, which edit the same boot files as the package.
start_service() {
  systemd-run --quiet --no-block --collect --unit=pi-controller-join --description='Join a Pi-Controller mesh' \
    --property=After=cloud-config.service --property=RuntimeDirectory=pi-controller-join \
    --property=RuntimeDirectoryMode=0700 --property="ExecCondition=/bin/sh -c 'grep -qs picjoin_ $file || exit 1'" \
    /bin/sh "$file" join
}

is_member() {
  pi-controller status 2> /dev/null | grep -q 'is a node of the mesh'
}

# Writes the public key of the node at an origin to key.pem, if the mesh has certified it for that host.
# curl cannot check this itself, because it goes by the clock, which is months behind on a new Pi without the internet.
verify_node() {
  address=${1#https://}
  host=$(printf %s "${address%:*}" | tr -d '[]')
  case $host in *.local) check=-verify_hostname ;; *) check=-verify_ip ;; esac
  timeout 10 openssl s_client -connect "$address" -showcerts < /dev/null > chain.pem 2> /dev/null
  if ! issued=$(openssl x509 -in chain.pem -noout -startdate 2> /dev/null); then
    echo "It does not answer." >&2
    return 1
  fi
  # The latest time that is known to have passed, so that what had expired by then stays refused.
  time=$(date --date="${issued#*=}" +%s)
  [ "$time" -ge "$made" ] || time=$made
  if ! openssl verify -trusted root.pem -untrusted chain.pem -purpose sslserver -attime "$time" "$check" "$host" chain.pem \
    > /dev/null 2>&1; then
    echo "Its certificate is not from this file's mesh. If the mesh has a new root certificate, make a new file." >&2
    return 1
  fi
  openssl x509 -in chain.pem -noout -pubkey > key.pem
}

# Runs the one-line install of the node at an origin. Standard error gets the reason for a failure.
install_from() {
  verify_node "$1" || return 1
  : > answer
  # The token is on no command line.
  if ! printf '{"token":"%s"}' "$token" |
    curl --fail-with-body --silent --globoff --max-time 60 --insecure --pinnedpubkey key.pem --json @- --output answer \
      "$1/api/v2/installation/script"; then
    reason=$(sed -n 's/.*"detail":"\([^"]*\)".*/\1/p' answer)
    echo "${reason:-It does not answer}." >&2
    return 1
  fi
  # A node on several networks may name an address that this Pi cannot reach.
  sed "s|^member=.*|member='$1'|" answer > install.sh
  # Its output can contain the set-up code.
  sh install.sh > /dev/null || return 1
  is_member && return 0
  echo "Pi-Controller is installed, but no node has admitted it. The Nodes page may say why." >&2
  return 1
}

# Tries each node once, and writes the reasons to the card if none works.
try_nodes() {
  echo "$heading" > report
  for origin in $origins; do
    if is_member || install_from "$origin" 2> reason; then return 0; fi
    printf '%s: %s\n' "$origin" "$(tail -n 10 reason)" >> report
  done
  if ! cmp --silent report "$errors"; then
    tee "$errors" < report
    sync "$errors"
  fi
  return 1
}

remove_token() {
  # cloud-init still needs its copies, one of which is a Python pickle, so the token is overwritten at the same length.
  grep --recursive --files-with-matches --null picjoin_ /var/lib/cloud/instances |
    xargs --null --no-run-if-empty perl -pi -e 's/token=.\Kpicjoin_[\w-]+/"x" x length $&/ge'
  if grep -qsxF "$heading" "$errors"; then rm "$errors"; fi
  sync
  # Last, so that a power cut leaves this to the next boot.
  shred --remove "$file"
  sync
}

join_mesh() {
  cd "$RUNTIME_DIRECTORY" || exit 1
  printf '%s\n' "$root_certificate" > root.pem
  until try_nodes; do sleep "$retry_seconds"; done
  remove_token
  echo "This Pi has joined the mesh."
}

# The shell must not read on after the file has been overwritten.
if [ "${1:-}" = join ]; then
  join_mesh
  exit
else
  start_service
fi
