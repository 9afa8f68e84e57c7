import { mkdir, readFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { dirname, join } from "node:path";
import type { Clock, Logger, Service } from "@pi-controller/runtime";
import { type Board, MeshError } from "@pi-controller/schema";
import { hostWith } from "../acts/host-with.ts";
import type { Host } from "../host.ts";
import { localFiles } from "../local/local-access.ts";
import { runProgram } from "../local/run-program.ts";
import type { ProgramResult, RootAccess, RunOptions } from "../root-access.ts";
import { startKept } from "./kept-process.ts";
import { installProtection, startInterfaces, startSystem } from "./simulated-card.ts";
import { installFirstPackage, programFolder } from "./simulated-package.ts";
import {
  type HostFaults,
  hostFaults,
  parseHostFaults,
  type SimulatedPlace,
  simulatedPlace,
} from "./simulated-place.ts";
import { type MachineView, playProgram } from "./simulated-programs.ts";
import { SimulatedSystemd } from "./simulated-systemd.ts";

export interface SimulatedHostComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** What the machine is; decides its memory, disk and kernel. */
  readonly board: () => Promise<Board>;
}

export interface SimulatedHostOptions {
  /** Of the peer; the machine has a folder in it. */
  readonly dataDirectory: string;
  /** Of Pi-Controller, which a new machine has installed. */
  readonly version: string;
}

/** Where the API of K3s listens. */
const K3S_PORT = 6_443;
const KUBELET_PORT = 10_250;
const FIRST_UNPRIVILEGED_PORT = 1_024;
const COMMAND_LINE = "/boot/firmware/cmdline.txt";
/** When the clock of a machine without a battery starts. */
const FIRST_BOOT_MS = 0;

/**
 * A machine whose root is a folder, for a laptop and for tests. What is installed on it as K3s really runs, at an address
 * of its own, for as long as the service does: as if the machine were switched on and off with its peer.
 */
export function simulatedHost(
  components: SimulatedHostComponents,
  { dataDirectory, version }: SimulatedHostOptions,
): { readonly host: Host; readonly service: Service } {
  const machine = simulatedMachineRoot(components, simulatedPlace(dataDirectory), version);
  return { host: hostWith(machine), service: machine };
}

/** What `simulatedHost` is made of: such a machine, as its root sees it. */
export function simulatedMachineRoot(
  components: SimulatedHostComponents,
  place: SimulatedPlace,
  version: string,
): Required<RootAccess> & Service {
  const { board, clock, logger } = components;
  const { address, root } = place;
  const files = localFiles({ root });
  const systemd = new SimulatedSystemd({
    ...components,
    files,
    root,
    start: async ([program = "", ...args], onLine) =>
      startKept(commandOf(program, args), await environment(), onLine),
    // Node cannot receive on the datagram socket of sd_notify, so an open port stands in for the message.
    isReady: (command) => answers(command.includes("agent") ? KUBELET_PORT : K3S_PORT),
    reboot: () => void reboot(),
  });
  /** Told once, not at every look. */
  let unknownFaults = "";
  let bootedAtMs = 0;
  /** Added to the real time, once somebody has set the clock. */
  let clockOffsetMs: number | undefined;
  /** What the kernel was started with. */
  let commandLine = "";

  return {
    ...files,
    name: "simulated-host",
    simulated: true,
    peerDirectory: place.peerDirectory,
    async start(): Promise<void> {
      await mkdir(root, { recursive: true, mode: 0o700 });
      if (!(await files.exists(COMMAND_LINE))) {
        await files.write(COMMAND_LINE, "console=tty1 root=PARTUUID=5a1c0de5-02 rootwait\n", 0o644);
      }
      const { architecture } = await board();
      const install = async () => {
        await installFirstPackage(root, version, architecture);
        await installProtection(files);
      };
      await install().catch((error: unknown) => {
        // As on a disk that cannot be written. The peer has more to do than to upgrade this machine.
        logger.warn({ error }, "This simulated machine cannot be upgraded");
      });
      await boot();
    },
    stop: () => systemd.shutDown(),
    run,
    read: async (path) => (await kernelFile(path)) ?? files.read(path),
    async copyDatabase(path, target) {
      await needSpace(target);
      await files.copyDatabase(path, target);
    },

    async write(path, text, mode) {
      await needSpace(path);
      await files.write(path, text, mode);
    },

    async copyIn(source, target, mode) {
      await needSpace(target);
      const isDamaged = (await readFaults()).faults.has("files damaged");
      await files.copyIn(isDamaged ? { ...source, sha256: "" } : source, target, mode);
    },
  };

  async function run(
    program: string,
    args: readonly string[],
    options: RunOptions = {},
  ): Promise<ProgramResult> {
    if (program === "systemd-run") {
      const command = args.slice(args.indexOf("--") + 1);
      return run(command[0] ?? "", command.slice(1), options);
    }
    if (!program.startsWith("/")) return playProgram(program, args, await view());
    return runProgram(join(root, program), args, options, await environment());
  }

  async function boot(): Promise<void> {
    bootedAtMs = clock.monotonic();
    // In memory on a real machine. What cannot be removed here is on a disk that cannot be written.
    await files.remove("/run").catch(() => undefined);
    commandLine = (await files.read(COMMAND_LINE)) ?? "";
    await startSystem(files, root).catch(() => undefined);
    await startInterfaces(files).catch(() => undefined);
    await systemd.boot();
  }

  async function reboot(): Promise<void> {
    try {
      await systemd.shutDown();
      await boot();
    } catch (error) {
      logger.error({ error }, "The simulated machine did not start again");
    }
  }

  /** Files that the kernel makes up, and what the system says of itself. */
  async function kernelFile(path: string): Promise<string | undefined> {
    const { faults } = await readFaults();
    const withoutMemoryCgroup =
      faults.has("memory cgroup missing") ||
      (faults.has("memory cgroup off") && !commandLine.includes("cgroup_enable=memory"));
    switch (path) {
      case "/proc/sys/kernel/hostname":
        return `${(await board()).hostname}\n`;
      case "/etc/os-release":
        return `PRETTY_NAME="${(await board()).operatingSystem}"\n`;
      case "/proc/meminfo": {
        const kibibytes = Math.round((await board()).memoryBytes / 1024);
        return `MemTotal: ${kibibytes} kB\nMemAvailable: ${Math.round(kibibytes * 0.8)} kB\n`;
      }
      case "/sys/fs/cgroup/cgroup.controllers":
        return `cpuset cpu io ${withoutMemoryCgroup ? "" : "memory "}pids\n`;
      case "/proc/cmdline":
        return `${faults.has("memory cgroup off") ? "cgroup_disable=memory " : ""}${commandLine}`;
      default: {
        const device = /^\/sys\/block\/(\w+)\/device\/type$/.exec(path)?.[1];
        const disk = (await board()).storage.find(({ name }) => name === device);
        return disk && (disk.type === "emmc" ? "MMC\n" : "SD\n");
      }
    }
  }

  async function view(): Promise<MachineView> {
    return {
      root,
      address,
      board: await board(),
      systemd,
      faults: readFaults,
      nowMs: readClock,
      setClock: (nowMs) => {
        clockOffsetMs = nowMs - clock.now();
      },
      async isTaken(port) {
        // Only root could probe these, and whatever listens there belongs to this computer, not to the machine.
        if (port < FIRST_UNPRIVILEGED_PORT) return false;
        return (await systemd.runsSomething()) ? answers(port) : !(await isFree(port));
      },
    };
  }

  async function readClock(): Promise<number> {
    if (clockOffsetMs !== undefined) return clock.now() + clockOffsetMs;
    const { faults } = await readFaults();
    return faults.has("clock 1970") ? FIRST_BOOT_MS + clock.monotonic() - bootedAtMs : clock.now();
  }

  async function readFaults(): Promise<HostFaults> {
    const text = await readFile(place.faultFile, "utf8").catch(() => "");
    const found = parseHostFaults(text);
    const unknown = found.unknown.join(", ");
    if (unknown !== unknownFaults) {
      unknownFaults = unknown;
      const message = `There are no such faults of a simulated machine; there are: ${hostFaults.join(", ")}`;
      if (unknown !== "") logger.warn({ unknown: found.unknown }, message);
    }
    return found;
  }

  async function needSpace(path: string): Promise<void> {
    if (!(await readFaults()).faults.has("disk full")) return;
    throw new MeshError("RESOURCE_EXHAUSTED", `The disk of this machine is full: ${path} cannot be written`);
  }

  /** A shell is this computer's; what it runs is the machine's. */
  function commandOf(program: string, args: readonly string[]): readonly string[] {
    return program === "/bin/sh"
      ? [program, ...args.map((path) => join(root, path))]
      : [join(root, program), ...args];
  }

  /** Programs may be scripts for the Node that runs this peer. */
  async function environment(): Promise<Readonly<Record<string, string>>> {
    const text = await readFile(place.environmentFile, "utf8").catch(() => "");
    const variables = [...text.matchAll(/^\s*([A-Za-z_]\w*)=(.*?)\s*$/gm)].map(
      ([, name = "", value = ""]) => [name, value.replace(/^(["'])(.*)\1$/, "$2")],
    );
    return {
      PATH: [programFolder(root), dirname(process.execPath), process.env.PATH ?? "/usr/bin:/bin"].join(":"),
      HOME: root,
      ...Object.fromEntries(variables),
    };
  }

  /** Whether the machine's own programs listen there. */
  async function answers(port: number): Promise<boolean> {
    const socket = connect({ host: address, port });
    return new Promise((resolve) => {
      socket.on("connect", () => resolve(true)).on("error", () => resolve(false));
    }).finally(() => socket.destroy()) as Promise<boolean>;
  }

  async function isFree(port: number): Promise<boolean> {
    const server = createServer();
    return new Promise<boolean>((resolve) => {
      server.on("error", () => resolve(false));
      server.listen({ host: address, port, exclusive: true }, () => server.close(() => resolve(true)));
    });
  }
}
