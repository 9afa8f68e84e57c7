import { MeshError } from "@pi-controller/schema";
import type { InstalledSystem, SystemUpgrade } from "../peer-types.ts";
import { PROTECTED_SYSTEM } from "../protected-root.ts";
import type { RootAccess, UnprivilegedAccess } from "../root-access.ts";
import {
  beginUpgrade,
  checkNoneRuns,
  forgetUpgrade,
  lastUpgrade,
  type UpgradeKind,
} from "./begun-upgrade.ts";
import { runChecked } from "./run-checked.ts";
import { upgradeScript } from "./upgrade-unit.ts";

const SYSTEM_FOLDER = "/var/lib/pi-controller-system-upgrade";
const SYSTEM_UNIT = "pi-controller-system-upgrade.service";

/** As `UPGRADE_UNIT`, for the system of a card that has two. */
const SYSTEM_UNIT_TEXT = `# Written by Pi-Controller for an upgrade from a node's page.
[Unit]
Description=Upgrade the system, or go back to the one before
# It has to restart a system that does not get far, too.
DefaultDependencies=no
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/sh ${SYSTEM_FOLDER}/upgrade.sh
Restart=on-failure
RestartSec=30

[Install]
WantedBy=sysinit.target
`;

/** The versions are the partitions of the two systems. Beside it is "release", for another one of Debian, and second-system.sh. */
export const SYSTEM_SCRIPT = upgradeScript({
  unit: SYSTEM_UNIT,
  functions: String.raw`runs() {
  case $(sh ./second-system.sh numbers) in "$(cat "$1") "*) return 0 ;; *) return 1 ;; esac
}

restart() {
  note state restarting
  why=$(sh ./second-system.sh try) && exit 0
  go_back "$why"
}

arrive() {
  case $(stage) in
    ready) if [ -e go ] && [ ! -e undo ]; then restart; fi ;;
    restarting | trying)
      if runs to; then note state trying; else go_back "The new system did not start, or lost its power"; fi
      ;;
  esac
}

install() {
  sh ./second-system.sh make "$(cat release)"
}

begin() {
  note state ready
}

keep() {
  sh ./second-system.sh choose "$(cat to)"
}

give_back() {
  sh ./second-system.sh choose "$(cat from)" || return 1
  if runs from; then return 0; fi
  reboot
  exit 0
}
`,
});

const PROGRAM = "/usr/lib/pi-controller/second-system.sh";
const TWO_SYSTEMS = "/usr/lib/pi-controller-read-only-root/two-systems";

export const SYSTEM_UPGRADE: UpgradeKind = {
  what: "The system",
  folder: SYSTEM_FOLDER,
  unit: SYSTEM_UNIT,
  unitText: SYSTEM_UNIT_TEXT,
  script: SYSTEM_SCRIPT,
};

/** Which system runs, and how its last upgrade went. Reads what everybody may, and changes nothing. */
export async function installedSystem(access: UnprivilegedAccess): Promise<InstalledSystem> {
  const upgrade = await lastUpgrade(access, SYSTEM_UPGRADE);
  const release = (await access.read("/etc/os-release")) ?? "";
  const { stdout } = await access.run("uname", ["-r"]);
  const hasSecond = (await access.exists(TWO_SYSTEMS)) && (await access.exists(PROTECTED_SYSTEM));
  return {
    operatingSystem: /^PRETTY_NAME="?([^"\n]*)/m.exec(release)?.[1] ?? "unknown",
    kernel: stdout.trim(),
    hasSecond,
    heldPackages: hasSecond ? await heldPackages(access) : [],
    upgrade,
  };
}

/** Asks dpkg, because `apt-mark showhold` loads all package lists first. */
async function heldPackages(access: UnprivilegedAccess): Promise<string[]> {
  const { stdout } = await access.run("dpkg-query", [
    "--show",
    "--showformat=${db:Status-Want} ${Package}\\n",
  ]);
  return stdout.match(/(?<=^hold )\S+/gm) ?? [];
}

/**
 * Makes a newer system on the card's other partitions, while this one runs on. When that is `ready` it waits for `tryUpgrade`, or for
 * the next upgrade to take its place: a node that was left out of the rest of one keeps what it has made.
 *
 * @throws MeshError FAILED_PRECONDITION on a card with one system, ABORTED while another upgrade runs
 */
export async function upgradeSystem(access: RootAccess, wanted: SystemUpgrade): Promise<void> {
  const { hasSecond, upgrade } = await installedSystem(access);
  // The answer to an earlier request got lost.
  if (upgrade?.id === wanted.id) return;
  const program = await access.read(PROGRAM);
  if (!hasSecond || program === undefined) {
    throw new MeshError("FAILED_PRECONDITION", "The card of this machine has no second system");
  }
  await checkNoneRuns(access, upgrade, SYSTEM_UPGRADE);
  const { id, needsMesh, release, withinMs } = wanted;
  const numbers = await runChecked(access, PROGRAM, ["numbers"]);
  const [from = "", to = ""] = numbers.trim().split(" ");
  await forgetUpgrade(access, SYSTEM_UPGRADE);
  // Beside the script: it has to work whatever the upgrade makes of the package.
  await access.write(`${SYSTEM_FOLDER}/second-system.sh`, program, 0o755);
  await access.write(`${SYSTEM_FOLDER}/release`, `${release ?? ""}\n`, 0o644);
  await beginUpgrade(access, SYSTEM_UPGRADE, { id, from, to, needsMesh }, withinMs);
}
