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
  /** Gives our Debian package for an architecture, as Debian calls it. Throws a MeshError when there is none. */
  readonly packageFor: (architecture: PackageArchitecture) => Promise<SourceFile>;
  /** With which the new peer joins the mesh by itself. A secret. */
  readonly joinToken: string;
  readonly onStep: (step: InstallStep) => void;
}

const PACKAGE = "pi-controller";
const PACKAGE_FILE = "/var/cache/pi-controller-install.deb";
/** Where people put it on the card by hand, too; the unit takes it from there, and wipes it. */
const JOIN_TOKEN = "/boot/join-token";
const API_PORT = 8_080;
const NEEDED_BYTES = 600_000_000;
const INSTALL_WITHIN_MS = 900_000;
const APT_OPTIONS = ["--yes", "--quiet", "--no-install-recommends"];
/** In seconds: Debian may be installing updates by itself. */
const WAIT_FOR_DPKG = ["-o", "DPkg::Lock::Timeout=300"];

/**
 * Installs the peer on a machine that has none, so that it joins the mesh of the token. A machine on which that fails is
 * as it was before.
 *
 * @returns when the new peer runs; it joins within seconds from then
 * @throws MeshError FAILED_PRECONDITION when the machine is not fit for it or has a peer already
 */
export async function installPeer(access: RootAccess, installation: PeerInstallation): Promise<void> {
  const { packageFor, joinToken, onStep } = installation;
  onStep("check");
  const { architecture, isInterrupted } = await checkMachine(access);
  const file = await packageFor(architecture);
  // dpkg refuses to build on what an interrupted installation has left.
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
    // Does nothing where the installation has started it; resolves when the peer says that it is ready.
    await runChecked(access, "systemctl", ["start", `${PACKAGE}.service`], { timeoutMs: INSTALL_WITHIN_MS });
  } catch (error) {
    await removePeer(access).catch(() => undefined);
    throw error;
  } finally {
    await access.remove(PACKAGE_FILE).catch(() => undefined);
  }
}

/** Takes the peer off a machine, with all that it has stored. */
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
      `The machine needs a 64-bit Debian or Raspberry Pi OS; it has ${architecture === "" ? "another system" : `one for ${architecture}`}`,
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
      "The machine still has data of an earlier installation: delete it there with sudo apt purge pi-controller",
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
      `The machine has only ${Math.round(free / 1e6)} MB free; it needs ${NEEDED_BYTES / 1e6}`,
    );
  }
  return { architecture, isInterrupted: state !== undefined };
}

/** As dpkg calls it; undefined when it knows nothing of the package. Other states are of an interrupted installation. */
async function packageState(access: RootAccess): Promise<string | undefined> {
  const { stdout } = await access.run("dpkg-query", ["--show", "--showformat=${db:Status-Status}", PACKAGE]);
  return stdout === "" || stdout === "not-installed" ? undefined : stdout;
}
