import { PROTECTED_SYSTEM } from "@pi-controller/hosts";
import { UPDATE_UNIT } from "../../contract/machine-state.ts";
import { NOTE_FUNCTION } from "../../root/upgrade-unit.ts";

/** Writable only by root, and readable by everybody. The script lists its contents. */
export const UPDATE_FOLDER = "/var/lib/pi-controller-debian-updates";
/** What tasks have found out about this boot. */
export const BOOT_FOLDER = "/run/pi-controller-debian-updates";
/** systemd creates it for the unit, and removes it when the script has ended. */
export const RUNNING_FOLDER = "/run/pi-controller-debian-task";

/** The root helper has no network, and apt must outlive both it and the peer. */
export const UPDATE_UNIT_TEXT = `# Written by Pi-Controller for Debian's updates.
[Unit]
Description=Look for Debian's updates, or install them
After=network.target
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=/bin/sh ${UPDATE_FOLDER}/update.sh
RuntimeDirectory=${RUNNING_FOLDER.slice("/run/".length)}
# Neither dpkg nor a daemon that a package has started may end with the script.
KillMode=process

[Install]
WantedBy=multi-user.target
`;

export const UPDATE_SCRIPT = String.raw`#!/bin/sh
# Looks for Debian's updates, downloads them, or installs them. It can be interrupted anywhere, and then starts again.
#
# Beside it are:
#   task           written by the root helper: an id, and check, download or install
#   result         the id, and "done" or what has failed; then the details
#   plan           what apt would do
#   attempts       a line for each start of this task
#   changes        the plan when this task began to install
#   failed-units   the services that had failed by then
set -u
cd "$(dirname "$0")" || exit 1
export LC_ALL=C DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none
# needrestart would restart this unit and the peer.
export NEEDRESTART_SUSPEND=1
work=${RUNNING_FOLDER}
boot=${BOOT_FOLDER}
log=$work/log
spare_megabytes=200
boot_megabytes=60
mkdir -p $work $boot

${NOTE_FUNCTION}

# Names the programs that still run code from a file that has been replaced.
outdated_programs() {
  grep -lsE ' r-xp .* /(usr|lib|bin|sbin)/.* \(deleted\)$' /proc/[0-9]*/maps | while read -r maps; do
    process=$(dirname "$maps")
    grep -qs ${UPDATE_UNIT} "$process/cgroup" || cat "$process/comm" 2>/dev/null
  done | sort -u
}

# Ends the task with a result, and any details.
finish() {
  rm -f reserve
  outdated_programs >$boot/outdated
  if [ "$kind" = install ]; then
    if [ -e changes ]; then grep '^Inst ' changes >>$boot/installed; fi
    echo "$id" >$boot/task
    systemctl disable --quiet --no-reload ${UPDATE_UNIT}
    # The power may go as soon as this node is reported as done.
    sync
  fi
  outcome=$1
  shift
  note result "$(printf '%s\n' "$id $outcome" "$@")"
  exit
}

fail() {
  finish "$1" "$(tail -n 300 $log)"
}

# Runs apt or dpkg, and keeps its output in the log. apt could wait for only one of its locks, and dpkg for none.
logged() {
  while :; do
    # Not a pipe, which a daemon that a package starts would keep open.
    "$@" </dev/null >$log 2>&1
    code=$?
    if [ $code = 0 ] || [ "$lock_seconds" -le 0 ]; then break; fi
    grep -qE '^E: Could not get lock|^dpkg: error: .*lock.* locked by' $log || break
    lock_seconds=$((lock_seconds - 2))
    sleep 2
  done
  cat $log
  return $code
}

apt() {
  logged apt-get --quiet --yes --option Dir::Etc::Preferences=$work/preferences --option DPkg::Lock::Timeout=0 \
    --option APT::Update::Error-Mode=any --option Dpkg::Use-Pty=false \
    --option Dpkg::Options::=--force-confdef --option Dpkg::Options::=--force-confold "$@"
}

# New kernels are new packages. Nothing is ever removed.
upgrade() {
  apt upgrade --with-new-pkgs --no-remove "$@"
}

# Pi-Controller has its own upgrades, which can roll back. Unlike a hold, this pin leaves nothing behind.
write_preferences() {
  printf 'Package: pi-controller\nPin: version *\nPin-Priority: -1\n\n' >$work/preferences
  if [ -f /etc/apt/preferences ]; then cat /etc/apt/preferences >>$work/preferences; fi
}

plan() {
  upgrade --simulate && note plan "$(cat $log)"
}

must_plan() {
  plan && return
  older=$(sed -n '/will be DOWNGRADED:$/,/^[^ ]/{/^ /p}' $log | xargs)
  [ -z "$older" ] || finish downgrade "$older"
  fail plan
}

# A source that fails must not hide the updates of the others.
check() {
  apt update && return
  lists=$(tail -n 300 $log)
  plan
  finish lists "$lists"
}

check_writable() {
  if grep -qE '(^| )(overlayroot=tmpfs|boot=overlay)' /proc/cmdline; then finish overlay; fi
  for place in /usr /etc /boot /boot/firmware; do
    # On a card that Pi-Controller protects, a hook of dpkg makes the system partition writable.
    if [ $place = /usr ] && [ -d ${PROTECTED_SYSTEM} ]; then continue; fi
    if [ -d $place ] && [ ! -w $place ]; then finish read-only $place; fi
  done
}

# Fails unless the file system of a folder has this many megabytes free.
need_room() {
  free=$(($(stat --file-system --format '%a * %S / 1000000' "$1")))
  [ "$free" -ge "$2" ] || finish space "$1 has $free MB free, and needs $2 MB"
}

# apt checks only that the downloads fit.
check_room() {
  upgrade --print-uris >/dev/null || fail plan
  needed=$(awk -v total=$spare_megabytes '
    /^\047/ { total += $3 / 1e6 }
    /^After this operation, .* additional/ { total += $4 * ($5 == "GB" ? 1e3 : $5 == "MB" ? 1 : $5 == "kB" ? 1e-3 : 0) }
    END { printf "%.0f", total }' $log)
  need_room /usr "$needed"
  need_room /var/cache/apt "$needed"
  # Hooks copy kernels and initramfs images to the small boot partition, and a Pi cannot boot from a truncated one.
  grep -qE '^Inst (linux-image-|raspi-firmware |initramfs-tools)' plan || return 0
  for place in /boot /boot/firmware; do
    if [ -d $place ]; then need_room $place $boot_megabytes; fi
  done
}

download() {
  must_plan
  grep -q '^Inst ' plan || return 0
  check_room
  upgrade --download-only || fail download
}

is_unfinished() {
  ls /var/lib/dpkg/updates | grep -qx '[0-9]*' ||
    dpkg-query --show --showformat='${"$"}{db:Status-Status}\n' | grep -qvxE 'installed|config-files|not-installed'
}

failed_units() {
  systemctl list-units --state=failed --type=service --plain --no-legend | cut -d ' ' -f 1 | sort
}

install() {
  # Either may fail on a package that only its next version repairs.
  if is_unfinished; then
    logged dpkg --force-confdef --force-confold --configure --pending
    apt install --fix-broken --no-remove
  fi
  download
  if [ ! -e changes ]; then
    { note failed-units "$(failed_units)" && note changes "$(cat plan)"; } 2>$log || fail download
  fi
  upgrade || fail install
  apt clean
  plan
  stopped=$(failed_units | comm -13 failed-units - | paste -s -d ' ')
  [ -z "$stopped" ] || finish services "$stopped"
}

read -r id kind <task || exit 1
if grep -qs "^$id " result; then exit; fi
# Room for the result, in case the disk fills up.
head -c 200000 /dev/zero >reserve
# A package that crashes the machine must not do so at every boot.
echo >>attempts && sync attempts .
[ "$(wc -l <attempts)" -le 3 ] || finish interrupted
lock_seconds=600
eval "$(apt-config shell lock_seconds DPkg::Lock::Timeout/i)"
# For apt, a negative time means no limit.
[ "$lock_seconds" -ge 0 ] || lock_seconds=86400
write_preferences

case $kind in
  check)
    check
    must_plan
    ;;
  download)
    check_writable
    check
    # apt downloads nothing until dpkg has been repaired, which has to wait for this node's turn.
    is_unfinished || download
    ;;
  install)
    check_writable
    install
    ;;
esac
finish done
`;
