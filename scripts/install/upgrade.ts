// A step of ./install, as root: `upgrade.ts PACKAGE` upgrades a running peer, and leaves any other machine to install.sh.
// The package has it as upgrade.mjs, which the upgrade command of install.sh runs.
// It uses the same systemd unit as an upgrade from the web UI, which resumes after a power cut, and rolls back by itself.
import { randomUUID } from "node:crypto";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hashed, localAccess } from "../../packages/core/hosts/src/local/local-access.ts";
import { comparePackageVersions } from "../../packages/core/hosts/src/package/compare-versions.ts";
import { PackageSource } from "../../packages/core/hosts/src/package/package-source.ts";
import type { LastUpgrade } from "../../packages/features/upgrades/src/contract/machine-state.ts";
import {
  isUnderWay,
  keepUpgrade,
  lastUpgrade,
} from "../../packages/features/upgrades/src/root/begun-upgrade.ts";
import {
  installedPeer,
  PEER_UPGRADE,
  upgradePeer,
} from "../../packages/features/upgrades/src/root/upgrade-peer.ts";
import { readPackageFields } from "../package/package-fields.ts";

const ID_PREFIX = "install-";
const HEALTHY_WITHIN_MS = 300_000;
const CHECK_EVERY_MS = 1_000;
const REQUIRED_PASSES = 5;
const LOG_COMMAND = "sudo journalctl --unit pi-controller --unit pi-controller-upgrade";

const access = localAccess();

/** Whether the peer responds, but cannot confirm its own version, which takes a mesh and the root helper. */
async function awaitsConfirmation(): Promise<boolean> {
  const status = await access.run("pi-controller", ["status"]);
  if (status.exitCode !== 0) return false;
  const helper = await access.run("systemctl", ["is-active", "pi-controller-helper.socket"]);
  return helper.exitCode !== 0 || !status.stdout.includes("is a node of the mesh");
}

/** Includes a peer that is still starting, as after a boot. */
async function isPeerRunning(): Promise<boolean> {
  const { stdout } = await access.run("systemctl", ["is-active", "pi-controller"]);
  return ["active", "activating"].includes(stdout.trim());
}

/** Waits until no upgrade is under way. A member passes its own health check; this confirms any other peer. */
async function awaitOutcome(): Promise<LastUpgrade | null> {
  for (let passes = 0; ; await sleep(CHECK_EVERY_MS)) {
    const upgrade = await lastUpgrade(access, PEER_UPGRADE);
    if (upgrade === null || !isUnderWay(upgrade)) return upgrade;
    const isOnTrial = upgrade.stage === "trying" && upgrade.id.startsWith(ID_PREFIX);
    passes = isOnTrial && (await awaitsConfirmation()) ? passes + 1 : 0;
    if (passes >= REQUIRED_PASSES) await keepUpgrade(access, PEER_UPGRADE, upgrade.id);
  }
}

/** @param hasPackage whether the machine has kept the installed version's package, for a rollback */
async function startUpgrade(file: string, version: string, hasPackage: boolean): Promise<void> {
  const directory = join(dirname(file), "installed");
  const source = new PackageSource({ directory, importDirectory: directory });
  try {
    await upgradePeer(access, {
      id: `${ID_PREFIX}${randomUUID()}`,
      version,
      package: await hashed(file),
      before: hasPackage ? null : await source.installed(),
      withinMs: HEALTHY_WITHIN_MS,
      needsMesh: false,
    });
  } finally {
    await source.stop();
  }
}

async function upgradeTo(file: string): Promise<void> {
  const earlier = await lastUpgrade(access, PEER_UPGRADE);
  if (earlier !== null && isUnderWay(earlier)) {
    console.log(`Waiting for the upgrade to ${earlier.to} to end. To follow it: ${LOG_COMMAND}`);
    // An earlier run may have been stopped just before it started the unit.
    await access.run("systemctl", ["start", PEER_UPGRADE.unit]);
    await awaitOutcome();
  }
  const { version } = await readPackageFields(file);
  const { hasPackage, version: installed } = await installedPeer(access);
  if (installed === null || installed === version) return;
  if (comparePackageVersions(installed, version) > 0) {
    throw new Error(
      `This machine has ${installed}, which is newer than this build, ${version}. Run: git pull\n` +
        `If the clock was wrong during the build, correct it and delete ${file}`,
    );
  }
  if (!(await isPeerRunning())) return;
  console.log(`Upgrading from ${installed} to ${version} ...`);
  await startUpgrade(file, version, hasPackage);
  const outcome = await awaitOutcome();
  if (outcome?.stage !== "kept") {
    throw new Error(
      `The new version failed, so ${installed} is back. ${outcome?.reason}.\nSee: ${LOG_COMMAND}`,
    );
  }
}

await upgradeTo(process.argv[2] ?? "").catch((error: unknown) => {
  console.error(error instanceof Error ? error.message : String(error));
  process.exitCode = 1;
});
