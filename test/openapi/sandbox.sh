#!/usr/bin/env bash
# Runs a peer that gets random requests, including commands to run and paths to write to, where they can do no harm: as
# nobody, with no other processes, and with empty directories in place of those that hold sockets or that anybody can write to.
# Usage: unshare --mount --pid --fork --mount-proc --kill-child sandbox.sh CHECKOUT PEER... --data-dir DIRECTORY ...
set -euo pipefail

checkout=$1
shift
data=$(printf '%s\n' "$@" | grep --after-context=1 --line-regexp -- --data-dir | tail -1)
chown -R nobody: "$data"

exec 3<"$checkout" 4<"$data"
for directory in /dev/shm /home /root /run /tmp /var/tmp; do mount -t tmpfs tmpfs "$directory"; done
mkdir -p "$checkout" "$data"
mount --no-canonicalize --bind --read-only /proc/self/fd/3 "$checkout"
mount --no-canonicalize --bind /proc/self/fd/4 "$data"
exec 3<&- 4<&-

cd /tmp
exec setpriv --reuid=nobody --regid=nogroup --clear-groups --no-new-privs --pdeathsig=KILL "$@"
