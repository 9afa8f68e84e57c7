import { X509Certificate } from "node:crypto";
import type { NodePage } from "@pi-controller/schema";
import { claimMesh, createJoinToken, type MeshAccess } from "../../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../../scripts/package/architecture.ts";
import { makePackages } from "../../../scripts/package.ts";
import type { Cleanup } from "../peer-process.ts";
import { waitFor } from "../wait.ts";
import { askItself, type Command, commandOver, PORT, shownCode } from "./installed-peer.ts";
import { installedSystem } from "./installed-system.ts";
import type { Machine } from "./machine.ts";
import { MachineLan, type MachineLanOptions } from "./machine-lan.ts";

const SIMULATED_PINS = { "etc/pi-controller/config.yaml": "gpio-driver: simulated\n" };
const PATIENTLY = { withinMs: 180_000, everyMs: 500 };

/** Machines, each with the Debian package and simulated pins, in one mesh. */
export interface MachineMesh {
  readonly lan: MachineLan;
  readonly machines: readonly [Machine, ...Machine[]];
  /** @throws Error if no machine has this name */
  readonly machine: (name: string) => Machine;
  readonly access: MeshAccess;
  /** The Debian package that is installed on them. */
  readonly packageFile: string;
  /** Calls the first machine's REST API as the mesh's admin. */
  readonly command: Command;
  /** Runs pictl on the first machine as the mesh's admin. Returns its output, or throws with it. */
  readonly pictl: (...args: readonly string[]) => Promise<string>;
}

export interface MachineMeshOptions extends Pick<MachineLanOptions, "failureDetector" | "packages"> {
  /** Texts of files that every machine starts with, by their paths. */
  readonly files?: Readonly<Record<string, string>>;
  /** Whether the machines can run a kubelet, as they can by default. */
  readonly kubernetes?: boolean;
  /** The Debian package to install; that of these sources by default. */
  readonly packageFile?: string;
  /** Adds to the machines' file system, as `withPodman` does. */
  readonly withLayers?: (system: string) => string;
}

/**
 * Builds the package unless it is up to date, and boots a machine for each name.
 *
 * @returns the mesh, once its first node sees all others alive
 */
export async function startMachineMesh(
  cleanup: Cleanup,
  names: readonly string[],
  {
    kubernetes = true,
    withLayers = (system) => system,
    failureDetector = "patient",
    packageFile,
    packages,
    files,
  }: MachineMeshOptions = {},
): Promise<MachineMesh> {
  const [firstName = "pi-a", ...otherNames] = names;
  const [file = ""] = packageFile === undefined ? await makePackages([ownArchitecture()]) : [packageFile];
  const system = withLayers(await installedSystem(cleanup, file, packages));
  const lan = await MachineLan.start(cleanup, { system, kubernetes, failureDetector });

  const common = { ...SIMULATED_PINS, ...files };
  const first = await lan.boot(firstName, common);
  const ask = askItself(first);
  const code = await waitFor("a set-up code", () => shownCode(first), PATIENTLY);
  const access = await claimMesh(ask, { code, meshName: "garden" });
  const card = { ...common, "boot/firmware/join-token": await createJoinToken(ask, access) };
  const [others, pictl] = await Promise.all([lan.bootAll(otherNames, card), logIn(first, access)]);

  const machines = [first, ...others] as const;
  const command = commandOver(ask, access);
  const areAllAlive = async () => {
    const { items } = await command<NodePage>("GET", "nodes");
    return items.filter(({ membership }) => membership.state === "alive").length === machines.length;
  };
  await waitFor("all nodes are alive", areAllAlive, PATIENTLY);

  const machine = (name: string): Machine => {
    const found = machines.find((each) => each.name === name);
    if (found === undefined) throw new Error(`There is no machine ${name}, only ${names.join(", ")}`);
    return found;
  };
  return { lan, machines, machine, access, packageFile: file, command, pictl };
}

/**
 * Logs pictl in on a machine.
 *
 * @param node the machine to log in to; the same one by default
 * @returns a function that runs pictl
 */
export async function logIn(
  machine: Machine,
  { userName, password }: MeshAccess,
  node = machine,
): Promise<MachineMesh["pictl"]> {
  // On standard input, the password stays out of the error of a command that fails.
  const withPassword = ["sh", "-c", 'PICTL_PASSWORD=$(cat) exec "$@"', "sh"];
  const pictl = (...args: readonly string[]) => machine.run([...withPassword, "pictl", ...args], password);
  const root = await node.run(["curl", "--fail", "--silent", `http://127.0.0.1:${PORT}/root.pem`]);
  const { fingerprint256 } = new X509Certificate(root);
  const url = `https://${node.host.address}:${PORT}`;
  await pictl("login", url, "--user", userName, "--fingerprint", fingerprint256);
  return pictl;
}
