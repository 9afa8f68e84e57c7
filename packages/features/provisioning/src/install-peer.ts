import {
  findBusyPorts,
  type PackageArchitecture,
  type RootAccess,
  runApt,
  runChecked,
  type SourceFile,
} from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";

export type InstallStep = "check" | "copy" | "install" | "start";

export interface PeerInstallation {
  /** Returns our Debian package for a Debian architecture. @throws MeshError if there is none */
  readonly packageFor: (architecture: PackageArchitecture) => Promise<SourceFile>;
  /** The secret with which the new peer joins the mesh. */
  readonly joinToken: string;
  readonly onStep: (step: InstallStep) => void;
}

const PACKAGE = "pi-controller";
const PACKAGE_FILE = "/var/cache/pi-controller-install.deb";
/** The same file that users write to the card by hand. The systemd unit reads and wipes it. */
const JOIN_TOKEN = "/boot/join-token";
const API_PORT = 8_080;
const NEEDED_BYTES = 600_000_000;
const INSTALL_WITHIN_MS = 900_000;
const APT_OPTIONS = ["--yes", "--quiet", "--no-install-recommends"];
/** In seconds. Debian may be running unattended upgrades. */
const WAIT_FOR_DPKG = ["-o", "DPkg::Lock::Timeout=300"];

/**
 * Installs the peer on a machine that has none, so that it joins the token's mesh. A failed installation is rolled back.
 *
 * @returns once the new peer runs; it joins a few seconds later
 * @throws MeshError FAILED_PRECONDITION if the machine is unsuitable or already has a peer
 */
export async function installPeer(access: RootAccess, installation: PeerInstallation): Promise<void> {
  const { packageFor, joinToken, onStep } = installation;
  onStep("check");
  const { architecture, isInterrupted } = await checkMachine(access);
  const file = await packageFor(architecture);
  // dpkg refuses to install over an interrupted installation.
  if (isInterrupted) await removePeer(access);
  try {
    onStep("copy");
    await access.copyIn(file, PACKAGE_FILE, 0o600);
    await access.write(JOIN_TOKEN, joinToken, 0o600);
    onStep("install");
    await runApt(access, "apt-get", ["install", ...APT_OPTIONS, ...WAIT_FOR_DPKG, PACKAGE_FILE], {
      timeoutMs: INSTALL_WITHIN_MS,
    });
    onStep("start");
    // A no-op if the package has already started the service. Resolves when the peer reports that it is ready.
    await runChecked(access, "systemctl", ["start", `${PACKAGE}.service`], { timeoutMs: INSTALL_WITHIN_MS });
  } catch (error) {
    await removePeer(access).catch(() => undefined);
    throw error;
  } finally {
    await access.remove(PACKAGE_FILE).catch(() => undefined);
  }
}

/** Uninstalls the peer and deletes its data. */
export async function removePeer(access: RootAccess): Promise<void> {
  await access.remove(JOIN_TOKEN);
  if ((await packageState(access)) === undefined) return;
  await runApt(access, "dpkg", ["--purge", PACKAGE], { timeoutMs: INSTALL_WITHIN_MS });
}

async function checkMachine(
  access: RootAccess,
): Promise<{ readonly architecture: PackageArchitecture; readonly isInterrupted: boolean }> {
  const { stdout } = await access.run("dpkg", ["--print-architecture"]);
  const architecture = stdout.trim();
  if (architecture !== "arm64" && architecture !== "amd64") {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `The machine needs a 64-bit Debian or Raspberry Pi OS, but runs ${architecture === "" ? "another system" : `a system for ${architecture}`}`,
    );
  }
  const state = await packageState(access);
  if (state === "installed") {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "Pi-Controller is already installed on this machine: approve it on the Nodes page",
    );
  }
  if (state === "config-files") {
    throw new MeshError(
      "FAILED_PRECONDITION",
      "The machine still has data from an earlier installation: delete it there with sudo apt purge pi-controller",
    );
  }
  const [busy] = await findBusyPorts(access, [API_PORT]);
  if (busy !== undefined) {
    throw new MeshError(
      "FAILED_PRECONDITION",
      `Port ${API_PORT} of the machine is in use by ${busy.program ?? "another program"}`,
    );
  }
  const free = Number(
    (await runChecked(access, "df", ["--block-size=1", "--output=avail", "/usr"])).split("\n")[1],
  );
  if (free < NEEDED_BYTES) {
    throw new MeshError(
      "RESOURCE_EXHAUSTED",
      `The machine has only ${Math.round(free / 1e6)} MB free; it needs ${NEEDED_BYTES / 1e6} MB`,
    );
  }
  return { architecture, isInterrupted: state !== undefined };
}

/**
 * The package's state as dpkg reports it; undefined if dpkg does not know it. Unexpected states mean an interrupted
 * installation.
 */
async function packageState(access: RootAccess): Promise<string | undefined> {
  const { stdout } = await access.run("dpkg-query", ["--show", "--showformat=${db:Status-Status}", PACKAGE]);
  return stdout === "" || stdout === "not-installed" ? undefined : stdout;
}
