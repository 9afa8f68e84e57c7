import type { Machine } from "./machine.ts";

/** The last step of ./install, with the scripts from the package instead of a clone. */
const INSTALL = `cd /root
dpkg-deb --fsys-tarfile new.deb | tar -x --strip-components=4 ./usr/lib/pi-controller/upgrade.mjs ./usr/lib/pi-controller/install.sh
/usr/lib/pi-controller/node upgrade.mjs /root/new.deb
sh install.sh --from /root/new.deb`;

/**
 * Upgrades the first machine of a mesh to a version with another protocol, as ./install does after its build.
 *
 * @returns all that it printed, and the command for the other machines in that
 */
export async function upgradeFirst(
  machine: Machine,
  packageFile: string,
): Promise<{ readonly output: string; readonly command: string }> {
  await machine.copy(packageFile, "/root/new.deb");
  const output = await machine.run(["sh", "-ec", INSTALL]);
  const [command] = /^curl .*$/m.exec(output) ?? [];
  if (command === undefined) throw new Error(`${machine.name} has printed no command:\n${output}`);
  return { output, command };
}
