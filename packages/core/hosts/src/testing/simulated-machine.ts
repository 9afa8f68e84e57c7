import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import { hostWith } from "../acts/host-with.ts";
import { simulatedMachineRoot } from "../simulated/simulated-host.ts";
import { simulatedPlace } from "../simulated/simulated-place.ts";
import { writeK3sFiles } from "./k3s-program.ts";
import { writePeerPackage } from "./peer-package.ts";

const GIBIBYTE = 2 ** 30;
const board: Board = {
  model: "Raspberry Pi 5 Model B Rev 1.0",
  family: "pi-5",
  revision: "d04170",
  serial: "1000000000000001",
  architecture: process.arch,
  cpuCores: 4,
  memoryBytes: 8 * GIBIBYTE,
  gpioChips: [],
  i2cBuses: [],
  spiDevices: [],
  pwmChips: [],
  storage: [{ name: "mmcblk0", type: "sd-card", bytes: 64 * GIBIBYTE, root: true }],
  operatingSystem: "Debian GNU/Linux 13 (trixie)",
  kernel: "6.12.47+rpt-rpi-2712",
  hostname: "pi-a",
  simulated: true,
};

/** Of Pi-Controller on new machines. */
const FIRST_VERSION = "0.1.0";

export type SimulatedMachine = Awaited<ReturnType<typeof startSimulatedMachine>>;

/**
 * Switches a simulated machine on.
 *
 * @param dataDirectory that of a machine which was switched off, to have the same one again
 */
export async function startSimulatedMachine(dataDirectory = mkdtempSync(join(tmpdir(), "simulated-host-"))) {
  const place = simulatedPlace(dataDirectory);
  const access = simulatedMachineRoot(
    { clock: systemClock(), logger: silentLogger, board: async () => board },
    place,
    FIRST_VERSION,
  );
  const put = async (path: string, text: string) => {
    const file = join(place.root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  };
  await put("/etc/environment", `MACHINE_ROOT=${place.root}\nMACHINE_ADDRESS="${place.address}"\n`);
  await access.start(new AbortController().signal);
  return {
    ...place,
    dataDirectory,
    access,
    host: hostWith(access),
    simulated: true,
    files: writeK3sFiles(dataDirectory, "v1.37.1+k3s1"),
    newerFiles: writeK3sFiles(dataDirectory, "v1.37.2+k3s1"),
    peerPackage: writePeerPackage(dataDirectory, { version: "0.2.0", processor: process.arch }),
    put,
    save(content: Uint8Array): string {
      const path = join(dataDirectory, "saved");
      writeFileSync(path, content);
      return path;
    },
    existing: async (paths: readonly string[]) => paths.filter((path) => existsSync(join(place.root, path))),
    fault: (text: string) => writeFileSync(place.faultFile, text),
    switchOff: () => access.stop(),
    /** Switches it off for good. */
    async stop() {
      await access.stop();
      rmSync(dataDirectory, { recursive: true, force: true });
    },
  };
}
