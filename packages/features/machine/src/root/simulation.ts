import { mkdir, rename } from "node:fs/promises";
import { join } from "node:path";
import type { RootAccess } from "@pi-controller/hosts";
import {
  CHOSEN_WRITABLE,
  PROTECTED_SYSTEM,
  PROTECTION_SCRIPT,
  type Simulation,
  succeeded,
} from "@pi-controller/hosts";
import { interfaceSetting } from "./interface-settings.ts";
import { readInterfaces } from "./interfaces.ts";
import { ledSimulation } from "./led.ts";
import { CARD_UNIT } from "./system-protection.ts";

const SETTINGS = "/boot/firmware/pi-controller.yaml";
const CONFIG = "/boot/firmware/config.txt";
/** Where the folder `PROTECTED_SYSTEM` is kept while the system is writable. */
const WRITABLE_SYSTEM = "/.pi-controller/writable-system";

type Files = Pick<RootAccess, "exists" | "read" | "remove" | "write">;

export const simulation: Simulation = {
  programs: {
    ...ledSimulation.programs,
    async [`systemctl start ${CARD_UNIT}`](_args, { files }) {
      await applyCardSettings(files);
      return succeeded();
    },
  },
  install: ({ files }) => installProtection(files),
  async boot(machine) {
    const { files, root } = machine;
    try {
      await startSystem(files, root);
    } finally {
      await startInterfaces(files);
      await ledSimulation.boot(machine);
    }
  },
};

async function installProtection(files: Files): Promise<void> {
  await files.write(PROTECTION_SCRIPT, "#!/bin/sh\n", 0o755);
  await files.write("/.pi-controller/data/whole", "", 0o644);
}

/** Simulates read-only-root.sh, which mounts the system partition read-only or writable at boot. */
async function startSystem(files: Files, root: string): Promise<void> {
  const isWritable = await files.exists(CHOSEN_WRITABLE);
  const [from, to] = isWritable ? [PROTECTED_SYSTEM, WRITABLE_SYSTEM] : [WRITABLE_SYSTEM, PROTECTED_SYSTEM];
  if (await files.exists(from)) await rename(join(root, from), join(root, to));
  // Not recursive, because the machine may have been deleted while it was booting.
  else if (!(await files.exists(to))) await mkdir(join(root, to));
}

/** Simulates firmware and kernel, which create the devices of the interfaces that config.txt turns on. */
async function startInterfaces(files: Files): Promise<void> {
  // Simulated boards have these two buses.
  if (!(await files.exists(CONFIG))) await files.write(CONFIG, "dtparam=i2c_arm=on\ndtparam=spi=on\n", 0o644);
  // No overlay is loaded yet at boot, so there are none to list.
  const states = await readInterfaces({ ...files, run: async () => succeeded() });
  for (const { name, active, afterRestart } of states) {
    const [device = ""] = interfaceSetting(name, "").devices;
    if (active !== afterRestart) await (afterRestart ? files.write(device, "", 0o644) : files.remove(device));
  }
}

/** Simulates `pi-controller-card.service`, for the only setting that matters on a simulated machine. */
async function applyCardSettings(files: Files): Promise<void> {
  const settings = (await files.read(SETTINGS)) ?? "";
  if (/^read-only-root: no/m.test(settings)) await files.write(CHOSEN_WRITABLE, "", 0o644);
  else await files.remove(CHOSEN_WRITABLE);
}
