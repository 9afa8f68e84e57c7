import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import { interfaceSetting } from "../interfaces/interface-settings.ts";
import { readInterfaces } from "../interfaces/interfaces.ts";
import { CHOSEN_WRITABLE, PROTECTED_SYSTEM, PROTECTION_SCRIPT } from "../protected-root.ts";
import type { RootAccess } from "../root-access.ts";

const SETTINGS = "/boot/firmware/pi-controller.yaml";
const CONFIG = "/boot/firmware/config.txt";
/** Where the folder is that stands for the protected system while that is not protected. */
const WRITABLE_SYSTEM = "/.pi-controller/writable-system";

type Files = Pick<RootAccess, "exists" | "read" | "remove" | "write">;

/** Gives a machine what its system partition is protected with. */
export async function installProtection(files: Files): Promise<void> {
  await files.write(PROTECTION_SCRIPT, "#!/bin/sh\n", 0o755);
  await files.write("/.pi-controller/data/whole", "", 0o644);
}

/** What read-only-root.sh does at each start: the system partition is only read, or can be written. */
export async function startSystem(files: Files, root: string): Promise<void> {
  const isWritable = await files.exists(CHOSEN_WRITABLE);
  const [from, to] = isWritable ? [PROTECTED_SYSTEM, WRITABLE_SYSTEM] : [WRITABLE_SYSTEM, PROTECTED_SYSTEM];
  if (await files.exists(from)) await rename(join(root, from), join(root, to));
  // Not the folders above it: the machine may have been thrown away while it started.
  else if (!(await files.exists(to))) await mkdir(join(root, to));
}

/** What firmware and kernel do at each boot: they create the devices of the interfaces that config.txt turns on. */
export async function startInterfaces(files: Files): Promise<void> {
  // Simulated boards have these two buses.
  if (!(await files.exists(CONFIG))) await files.write(CONFIG, "dtparam=i2c_arm=on\ndtparam=spi=on\n", 0o644);
  for (const { name, active, afterRestart } of await readInterfaces(files)) {
    const [device = ""] = interfaceSetting(name, "").devices;
    if (active !== afterRestart) await (afterRestart ? files.write(device, "", 0o644) : files.remove(device));
  }
}

/** `pi-controller-card.service`, for the one setting of that file that counts on a simulated machine. */
export async function takeCardSettings(files: Files): Promise<void> {
  const settings = (await files.read(SETTINGS)) ?? "";
  if (/^read-only-root: no/m.test(settings)) await files.write(CHOSEN_WRITABLE, "", 0o644);
  else await files.remove(CHOSEN_WRITABLE);
}
