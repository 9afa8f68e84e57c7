import type { RootAccess } from "@pi-controller/hosts";
import { runChecked, UNIT_MARK } from "@pi-controller/hosts";
import { killAllScript } from "./k3s-leftovers.ts";

const FOLDER = "/usr/local/bin";
const SEARCH_PATH = ["/usr/local/sbin", FOLDER, "/usr/sbin", "/usr/bin", "/sbin", "/bin", "/snap/bin"];
/** K3s acts as these programs when it is called by their names. */
const LINKS = ["kubectl", "crictl", "ctr"];
/** The `./` distinguishes our links from those that users or K3s' installer create. */
const LINK_TARGET = "./k3s";
const KILL_ALL = `${FOLDER}/k3s-killall.sh`;

/** Adds the commands that K3s' documentation uses. Never replaces or shadows one that the machine already has. */
export async function installCommands(access: RootAccess): Promise<void> {
  for (const name of LINKS) {
    if (await hasCommand(access, name)) continue;
    await runChecked(access, "ln", ["--symbolic", LINK_TARGET, `${FOLDER}/${name}`]);
  }
  if (!(await access.exists(KILL_ALL)) || (await ownsKillAll(access))) {
    await access.write(KILL_ALL, killAllScript(), 0o755);
  }
}

/** Removes only what `installCommands` has added. */
export async function removeCommands(access: RootAccess): Promise<void> {
  for (const path of LINKS.map((name) => `${FOLDER}/${name}`)) {
    const { stdout } = await access.run("readlink", [path]);
    if (stdout.trim() === LINK_TARGET) await access.remove(path);
  }
  if (await ownsKillAll(access)) await access.remove(KILL_ALL);
}

/** A dangling link counts as well. */
async function hasCommand(access: RootAccess, name: string): Promise<boolean> {
  const { stdout } = await access.run("ls", ["--directory", ...SEARCH_PATH.map((it) => `${it}/${name}`)]);
  return stdout !== "";
}

async function ownsKillAll(access: RootAccess): Promise<boolean> {
  return (await access.read(KILL_ALL))?.includes(UNIT_MARK) === true;
}
