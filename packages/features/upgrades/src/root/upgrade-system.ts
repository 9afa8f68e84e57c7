import type { RootAccess, UnprivilegedAccess } from "@pi-controller/hosts";
import { PROTECTED_SYSTEM, runChecked, TWO_SYSTEMS } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import type { InstalledSystem, SystemUpgrade } from "../contract/machine-state.ts";
import {
  beginUpgrade,
  checkNoneRuns,
  forgetUpgrade,
  lastUpgrade,
  type UpgradeKind,
} from "./begun-upgrade.ts";
import { upgradeScript } from "./upgrade-unit.ts";

const SYSTEM_FOLDER = "/var/lib/pi-controller-system-upgrade";
const SYSTEM_UNIT = "pi-controller-system-upgrade.service";

/** Like `UPGRADE_UNIT`, for a card with two systems. */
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

/**
 * Its versions are the two systems' partitions. Its folder also has second-system.sh, and "release" for a new Debian
 * release.
 */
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
  # A program that blocks shutdowns must not keep the node on a system that has failed.
  reboot || systemctl reboot --check-inhibitors=no
  exit 0
}
`,
});

const PROGRAM = "/usr/lib/pi-controller/second-system.sh";

export const SYSTEM_UPGRADE: UpgradeKind = {
  what: "The system",
  folder: SYSTEM_FOLDER,
  unit: SYSTEM_UNIT,
  unitText: SYSTEM_UNIT_TEXT,
  script: SYSTEM_SCRIPT,
};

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
 * Builds a newer system on the card's other partitions, while this one keeps running. Once `ready`, it waits for
 * `tryUpgrade` or is replaced by the next upgrade, so a node that a rollout has skipped keeps what it built.
 *
 * @throws MeshError FAILED_PRECONDITION on a card with one system; ABORTED while another upgrade is running
 */
export async function upgradeSystem(access: RootAccess, wanted: SystemUpgrade): Promise<void> {
  const { hasSecond, upgrade } = await installedSystem(access);
  // A retry after a lost answer.
  if (upgrade?.id === wanted.id) return;
  const program = await access.read(PROGRAM);
  if (!hasSecond || program === undefined) {
    throw new MeshError("FAILED_PRECONDITION", "This machine's SD card has no second system");
  }
  await checkNoneRuns(access, upgrade, SYSTEM_UPGRADE);
  const { id, needsMesh, release, withinMs } = wanted;
  const numbers = await runChecked(access, PROGRAM, ["numbers"]);
  const [from = "", to = ""] = numbers.trim().split(" ");
  await forgetUpgrade(access, SYSTEM_UPGRADE);
  // Copied next to the script, which must keep working whatever the upgrade does to the package.
  await access.write(`${SYSTEM_FOLDER}/second-system.sh`, program, 0o755);
  await access.write(`${SYSTEM_FOLDER}/release`, `${release ?? ""}\n`, 0o644);
  await beginUpgrade(access, SYSTEM_UPGRADE, { id, from, to, needsMesh }, withinMs);
}
