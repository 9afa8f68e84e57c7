/**
 * The unit that upgrades Pi-Controller as root. The helper writes it and its script at the start of each upgrade, so
 * they survive a power cut and do not depend on the package on trial.
 */
export const UPGRADE_UNIT = `# Written by Pi-Controller for an upgrade from a node's page.
[Unit]
Description=Upgrade Pi-Controller, or go back to the version before
StartLimitIntervalSec=0

[Service]
Environment=DEBIAN_FRONTEND=noninteractive
ExecStart=/bin/sh /var/lib/pi-controller-upgrade/upgrade.sh
# As when the disk is full: a machine without its peer has to get it back.
Restart=on-failure
RestartSec=30

[Install]
WantedBy=multi-user.target
`;

/** A shell function, `note FILE TEXT`, for files in the current directory. */
export const NOTE_FUNCTION = String.raw`# Writes a file whole or not at all, also when the power goes.
note() {
  printf '%s\n' "$2" >"$1.new" && sync "$1.new" && mv "$1.new" "$1" && sync .
}`;

/** The steps of an upgrade, as shell functions that `upgradeScript` calls. */
interface UpgradeFunctions {
  readonly unit: string;
  /**
   * The script calls these functions:
   * - `arrive`: runs at each start of the script
   * - `install VERSION`: prints the reason if it fails. Exit code 3 means that there is nothing to install
   * - `begin`: starts the trial, and records the state "trying" once it runs
   * - `keep`: commits the new version
   * - `give_back`: restores the previous version
   */
  readonly functions: string;
}

/**
 * Creates the script that performs an upgrade, and rolls it back unless the new peer proves in time that it works. It
 * does not depend on the version on trial, the network or other nodes.
 */
export function upgradeScript({ functions, unit }: UpgradeFunctions): string {
  return String.raw`#!/bin/sh
# Installs another version, and goes back to the version before unless the new peer shows in time that it works.
#
# Beside it are:
#   state          installing, ready, restarting, trying, returning; in the end kept or returned
#   from, to       the versions
#   limit          seconds that the new peer has, from its installation on
#   works, undo    written by the root helper: the new peer works; somebody wants the version before, and why
#   go             also: what is ready is to be tried
#   reason         why it went back: one line, then the output of apt or dpkg if they failed
set -u
cd "$(dirname "$0")" || exit 1
peer=pi-controller.service

${NOTE_FUNCTION}

stage() {
  cat state
}

go_back() {
  note reason "$1" && note state returning
}

restarts() {
  systemctl show --property=NRestarts --value "$peer"
}

${functions}
arrive
if [ "$(stage)" = installing ]; then
  if [ -e undo ]; then
    go_back "$(cat undo)"
  else
    why=$(install "$(cat to)")
    case $? in
      0) begin ;;
      3) note state kept ;;
      *) go_back "$why" ;;
    esac
  fi
fi

seconds=0
while [ "$(stage)" = trying ]; do
  if [ -e undo ]; then
    go_back "$(cat undo)"
  elif [ -e works ]; then
    keep && note state kept
  elif systemctl is-failed --quiet "$peer" || [ "$(restarts)" -ge 5 ]; then
    go_back "It does not start"
  elif [ "$seconds" -ge "$(cat limit)" ]; then
    go_back "It was not back in the mesh within $(cat limit) seconds"
  fi
  seconds=$((seconds + 1))
  sleep 1
done

case $(stage) in ready | kept) if [ -e undo ]; then go_back "$(cat undo)"; fi ;; esac

if [ "$(stage)" = returning ]; then
  give_back && note state returned
fi

# Without a state nothing was begun. When something has failed, as on a full disk, systemd starts this again in a moment.
case $(stage) in
  kept | returned | '') systemctl disable ${unit} ;;
  ready) ;;
  *) exit 1 ;;
esac
`;
}

/** Its folder also holds the packages, as VERSION.deb. */
export const UPGRADE_SCRIPT = upgradeScript({
  unit: "pi-controller-upgrade.service",
  functions: String.raw`install() {
  attempts=0
  while :; do
    output=$(LC_ALL=C dpkg --force-confold --install "$PWD/$1.deb" </dev/null 2>&1)
    code=$?
    printf '%s\n' "$output" >&2
    if [ "$code" -eq 0 ]; then return 0; fi
    # Waits for up to ten minutes while another program is installing something.
    case $output in *"locked by"*) ;; *) break ;; esac
    if [ "$attempts" -ge 60 ]; then break; fi
    attempts=$((attempts + 1))
    sleep 10
  done
  printf 'Its package could not be installed\n%s\n' "$output"
  return 1
}

give_back() {
  install "$(cat from)"
}

arrive() { :; }
begin() { note state trying; }
keep() { :; }
`,
});
