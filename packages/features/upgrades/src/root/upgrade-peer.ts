import type { RootAccess, SourceFile, UnprivilegedAccess } from "@pi-controller/hosts";
import { packageArchitectureSchema, packageVersionSchema } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import { type InstalledPeer, PEER_ON_HOLD, type PeerUpgrade } from "../contract/machine-state.ts";
import {
  beginUpgrade,
  checkNoneRuns,
  forgetUpgrade,
  lastUpgrade,
  type UpgradeKind,
} from "./begun-upgrade.ts";
import { UPGRADE_SCRIPT, UPGRADE_UNIT } from "./upgrade-unit.ts";

const PACKAGE = "pi-controller";
const FOLDER = "/var/lib/pi-controller-upgrade";
export const PEER_UPGRADE: UpgradeKind = {
  what: "Pi-Controller",
  folder: FOLDER,
  unit: "pi-controller-upgrade.service",
  unitText: UPGRADE_UNIT,
  script: UPGRADE_SCRIPT,
};
const FORMAT = "--showformat=${db:Status-Status} ${Version} ${Architecture} ${db:Status-Want}";
const NOT_INSTALLED = "Pi-Controller was not installed from its Debian package on this machine";

export async function installedPeer(access: UnprivilegedAccess): Promise<InstalledPeer> {
  // Read before the version, so that the version is never older than this state.
  const upgrade = await lastUpgrade(access, PEER_UPGRADE);
  const { stdout } = await access.run("dpkg-query", ["--show", FORMAT, PACKAGE]);
  const [status, version, architecture, selection] = stdout.trim().split(" ");
  const isInstalled = version !== undefined && status !== "not-installed" && status !== "config-files";
  const known = {
    version: (isInstalled ? packageVersionSchema.safeParse(version).data : undefined) ?? null,
    architecture: packageArchitectureSchema.safeParse(architecture).data ?? null,
  };
  const hasPackage = known.version !== null && (await access.exists(packagePath(known.version)));
  return { ...known, hasPackage, isHeld: selection === "hold", upgrade };
}

/**
 * Starts the trial of another version.
 *
 * @throws MeshError FAILED_PRECONDITION; ABORTED while another upgrade is running; INVALID_ARGUMENT for the wrong
 *   package
 */
export async function upgradePeer(access: RootAccess, wanted: PeerUpgrade): Promise<void> {
  const { architecture, hasPackage, isHeld, upgrade, version } = await installedPeer(access);
  // A retry after a lost answer.
  if (upgrade?.id === wanted.id) return;
  if (version === null || architecture === null) throw new MeshError("FAILED_PRECONDITION", NOT_INSTALLED);
  // Unlike apt, `dpkg --install` ignores a hold, and clears it.
  if (isHeld) throw new MeshError("FAILED_PRECONDITION", PEER_ON_HOLD);
  await checkNoneRuns(access, upgrade, PEER_UPGRADE);
  if (version === wanted.version) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Pi-Controller ${version} is already installed on this machine`,
    );
  }
  if (!hasPackage) {
    if (wanted.before === null) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `This machine has no package of version ${version} to roll back to`,
      );
    }
    await bringPackage(access, wanted.before, { version, architecture });
  }
  await bringPackage(access, wanted.package, { version: wanted.version, architecture });
  await forgetUpgrade(access, PEER_UPGRADE);
  for (const old of [upgrade?.from, upgrade?.to]) {
    if (old !== undefined && old !== version && old !== wanted.version) await access.remove(packagePath(old));
  }
  const { id, needsMesh, version: to, withinMs } = wanted;
  await beginUpgrade(access, PEER_UPGRADE, { id, from: version, to, needsMesh }, withinMs);
}

function packagePath(version: string): string {
  return `${FOLDER}/${version}.deb`;
}

/** Stores a package, after checking its name, version and architecture. */
async function bringPackage(
  access: RootAccess,
  file: SourceFile,
  { version, architecture }: { readonly version: string; readonly architecture: string },
): Promise<void> {
  const path = packagePath(version);
  await access.copyIn(file, path, 0o600);
  const fields = ["Package", "Version", "Architecture"];
  const { stdout } = await access.run("dpkg-deb", ["--field", path, ...fields]);
  const expected = `Package: ${PACKAGE}\nVersion: ${version}\nArchitecture: ${architecture}`;
  if (stdout.trim() === expected) return;
  await access.remove(path);
  throw new MeshError(
    "INVALID_ARGUMENT",
    `The file is not the package of Pi-Controller ${version} for ${architecture}`,
  );
}
