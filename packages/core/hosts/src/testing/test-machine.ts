import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import type { Board } from "@pi-controller/schema";
import { helperClient } from "../helper/helper-client.ts";
import { HelperServer, type HelperServerOptions } from "../helper/helper-server.ts";
import { hostActions } from "../host.ts";
import { localFiles } from "../local/local-access.ts";
import type { RootActionSet, RootClientFactory } from "../root-action.ts";
import { SimulatedMachine } from "../simulated/simulated-machine.ts";
import { type ContractSuite, describeContract } from "./contract-suite.ts";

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

export type TestMachine = Awaited<ReturnType<typeof startSimulatedMachine>>;

/**
 * Starts a simulated machine that has Pi-Controller installed.
 *
 * @param sets the actions that it runs, besides the general ones
 * @param directory that of a machine which was switched off, to start the same one again
 */
export async function startSimulatedMachine(
  sets: readonly RootActionSet[] = [],
  directory = mkdtempSync(join(tmpdir(), "simulated-host-")),
) {
  const allowList = [...new Set([hostActions, ...sets])];
  const machine = new SimulatedMachine(
    { clock: systemClock(), logger: silentLogger, board: async () => board },
    { dataDirectory: directory, version: "0.1.0", allowList },
  );
  const { access, place, rootClient } = machine;
  const put = async (path: string, text: string) => {
    const file = join(place.root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  };
  await put("/etc/environment", `MACHINE_ROOT=${place.root}\nMACHINE_ADDRESS="${place.address}"\n`);
  await machine.start();
  return {
    ...place,
    directory,
    access,
    allowList,
    rootClient,
    host: rootClient(hostActions),
    simulated: true,
    put,
    existing: async (paths: readonly string[]) => paths.filter((path) => existsSync(join(place.root, path))),
    fault: (text: string) => writeFileSync(place.faultFile, text),
    switchOff: () => machine.stop(),
    /** Switches it off and deletes it. */
    async stop() {
      await machine.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/** Starts the real helper server in front of a simulated machine. Clients reach it through its socket. */
export async function startSimulatedHelper(sets: readonly RootActionSet[], options?: HelperServerOptions) {
  const machine = await startSimulatedMachine(sets);
  const { access, allowList, root } = machine;
  const journal: string[] = [];
  const server = createServer();
  const helper = new HelperServer(
    {
      allowList,
      access: (openSource) => ({ ...access, copyIn: localFiles({ root, openSource }).copyIn }),
      journal: (line) => journal.push(line),
      onIdle: () => undefined,
    },
    options,
  );
  helper.serve(server);
  const socket = join(machine.directory, "helper.sock");
  await once(server.listen(socket), "listening");
  const rootClient: RootClientFactory = (set) => helperClient(set, { socket, access });
  return {
    ...machine,
    rootClient,
    host: rootClient(hostActions),
    socket,
    journal,
    async stop() {
      server.close();
      await machine.stop();
    },
  };
}

/** Runs a contract suite on a simulated machine, both directly and through the helper's socket. */
export function describeOnSimulatedMachines(suite: ContractSuite, sets: readonly RootActionSet[]): void {
  describeContract("on a simulated machine", suite, () => startSimulatedMachine(sets));
  describeContract("through the root helper", suite, () => startSimulatedHelper(sets));
}
