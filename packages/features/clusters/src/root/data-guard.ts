// K3s creates a new cluster whenever it finds no database, so its unit first waits for the data. `RequiresMountsFor` is not
// enough: it follows no links, accepts an empty disk, and never tries again once a disk has been late.
import { UNIT_MARK } from "@pi-controller/hosts";

/**
 * Renders the guard. It is a shell script because K3s must also start without the peer.
 *
 * | argument | effect |
 * |---|---|
 * | `check` | prints what is missing, if anything |
 * | `wait` | succeeds once nothing is missing |
 * | `remember` | adds the present disks and database to what is required |
 */
export function dataGuardScript(folders: { readonly data: string; readonly settings: string }): string {
  return `#!/bin/sh
${UNIT_MARK}
export LC_ALL=C.UTF-8
data=${folders.data}
settings=${folders.settings}
required=$settings/required-data

# Filters mount points, keeping those that K3s' data is on.
holding_data() {
  folders=$(readlink -m "$data" "$data/agent" "$data/server/db/etcd" "$data/storage")
  grep '^/.' | while read -r target; do
    echo "$folders" | while read -r folder; do
      case $folder/ in "$target"/*) echo "$target" ;; esac
    done
  done | sort -u
}

missing_disks() {
  {
    findmnt --fstab --list --noheadings --output OPTIONS,TARGET | while read -r options target; do
      case ,$options, in *,noauto,*) ;; *) readlink -m "$target" ;; esac
    done
    cat "$required"
  } 2>/dev/null | holding_data | while read -r target; do
    mountpoint -q "$target/." || echo "$target"
  done
}

has_database() {
  [ -s "$data/server/db/state.db" ] || [ -d "$data/server/db/etcd/member/wal" ]
}

check() {
  disk=$(missing_disks | head -n 1)
  if [ -n "$disk" ]; then
    echo "no disk is mounted at $disk"
  # A server that is configured to join another one gets its data from there.
  elif grep -qsx database "$required" && ! has_database && ! grep -qs '^server:' "$settings/config.yaml"; then
    echo "there is no database in $data/server/db"
  fi
}

remember() {
  {
    findmnt --list --noheadings --output TARGET | holding_data
    if has_database; then echo database; fi
  } | while read -r line; do
    grep -qsxF "$line" "$required" || { echo "$line" >> "$required" && sync "$required"; }
  done
}

await_data() {
  seconds=0
  while problem=$(check) && [ -n "$problem" ]; do
    [ $seconds -gt 0 ] || echo "Error: K3s is waiting for its data: $problem"
    # systemd does not mount a disk that appears after its timeout.
    if [ $((seconds % 60)) = 0 ]; then
      missing_disks | while read -r target; do systemctl start --no-block "$target" 2>/dev/null; done
    fi
    # Let the boot finish. systemd then starts this unit again.
    if [ $seconds = 15 ] && [ "$(systemctl is-system-running)" = starting ]; then exit 1; fi
    sleep 5
    seconds=$((seconds + 5))
  done
}

case $1 in
  check) check ;;
  remember) remember ;;
  wait)
    await_data
    remember
    # The unit's own condition cannot see a tombstone on a late disk.
    [ ! -e "$data/server/db/etcd/tombstone" ]
    ;;
esac
`;
}
