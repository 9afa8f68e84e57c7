import { mkdir, readFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { dirname, join } from "node:path";
import type { Clock, Logger, Service } from "@pi-controller/runtime";
import { type Board, MeshError } from "@pi-controller/schema";
import { hostWith } from "../acts/host-with.ts";
import type { Host } from "../host.ts";
import { type LocalFiles, localFiles } from "../local/local-access.ts";
import { runProgram } from "../local/run-program.ts";
import type { ProgramResult, RootAccess, RunOptions, SourceFile } from "../root-access.ts";
import { startKept } from "./kept-process.ts";
import { installProtection, startSystem } from "./simulated-card.ts";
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
  const machine = new SimulatedMachineRoot(components, simulatedPlace(dataDirectory), version);
  return { host: hostWith(machine), service: machine };
}

/** What `simulatedHost` is made of: such a machine, as its root sees it. */
export class SimulatedMachineRoot implements RootAccess, Service {
  readonly name = "simulated-host";
  readonly simulated = true;
  readonly peerDirectory: string;
  readonly #components: SimulatedHostComponents;
  readonly #place: SimulatedPlace;
  readonly #version: string;
  readonly #files: LocalFiles;
  readonly #systemd: SimulatedSystemd;
  /** Told once, not at every look. */
  #unknownFaults = "";
  #bootedAtMs = 0;
  /** Added to the real time, once somebody has set the clock. */
  #clockOffsetMs: number | undefined;
  /** What the kernel was started with. */
  #commandLine = "";

  constructor(components: SimulatedHostComponents, place: SimulatedPlace, version: string) {
    this.#components = components;
    this.#version = version;
    this.#place = place;
    this.peerDirectory = place.peerDirectory;
    this.#files = localFiles({ root: place.root });
    this.#systemd = new SimulatedSystemd({
      ...components,
      files: this.#files,
      root: place.root,
      start: async ([program = "", ...args], onLine) =>
        startKept(this.#commandOf(program, args), await this.#environment(), onLine),
      isReady: () => this.#answers(K3S_PORT),
      reboot: () => void this.#reboot(),
    });
  }

  async start(): Promise<void> {
    await mkdir(this.#place.root, { recursive: true, mode: 0o700 });
    if (!(await this.#files.exists(COMMAND_LINE))) {
      await this.#files.write(COMMAND_LINE, "console=tty1 root=PARTUUID=5a1c0de5-02 rootwait\n", 0o644);
    }
    const { architecture } = await this.#components.board();
    const install = async () => {
      await installFirstPackage(this.#place.root, this.#version, architecture);
      await installProtection(this.#files);
    };
    await install().catch((error: unknown) => {
      // As on a disk that cannot be written. The peer has more to do than to upgrade this machine.
      this.#components.logger.warn({ error }, "This simulated machine cannot be upgraded");
    });
    await this.#boot();
  }

  async stop(): Promise<void> {
    await this.#systemd.shutDown();
  }

  async run(program: string, args: readonly string[], options: RunOptions = {}): Promise<ProgramResult> {
    if (program === "systemd-run") {
      const command = args.slice(args.indexOf("--") + 1);
      return this.run(command[0] ?? "", command.slice(1), options);
    }
    if (!program.startsWith("/")) return playProgram(program, args, await this.#view());
    return runProgram(join(this.#place.root, program), args, options, await this.#environment());
  }

  async read(path: string): Promise<string | undefined> {
    return (await this.#kernelFile(path)) ?? this.#files.read(path);
  }

  exists(path: string): Promise<boolean> {
    return this.#files.exists(path);
  }

  readPart(path: string, offset: number, bytes: number): Promise<Uint8Array> {
    return this.#files.readPart(path, offset, bytes);
  }

  async copyDatabase(path: string, target: string): Promise<void> {
    await this.#needSpace(target);
    await this.#files.copyDatabase(path, target);
  }

  async write(path: string, text: string, mode: number): Promise<void> {
    await this.#needSpace(path);
    await this.#files.write(path, text, mode);
  }

  remove(path: string): Promise<void> {
    return this.#files.remove(path);
  }

  async copyIn(source: SourceFile, target: string, mode: number): Promise<void> {
    await this.#needSpace(target);
    const isDamaged = (await this.#faults()).faults.has("files damaged");
    await this.#files.copyIn(isDamaged ? { ...source, sha256: "" } : source, target, mode);
  }

  async #boot(): Promise<void> {
    this.#bootedAtMs = this.#components.clock.monotonic();
    // In memory on a real machine. What cannot be removed here is on a disk that cannot be written.
    await this.#files.remove("/run").catch(() => undefined);
    this.#commandLine = (await this.#files.read(COMMAND_LINE)) ?? "";
    await startSystem(this.#files, this.#place.root).catch(() => undefined);
    await this.#systemd.boot();
  }

  async #reboot(): Promise<void> {
    try {
      await this.#systemd.shutDown();
      await this.#boot();
    } catch (error) {
      this.#components.logger.error({ error }, "The simulated machine did not start again");
    }
  }

  /** Files that the kernel makes up, and what the system says of itself. */
  async #kernelFile(path: string): Promise<string | undefined> {
    const { faults } = await this.#faults();
    const withoutMemoryCgroup =
      faults.has("memory cgroup missing") ||
      (faults.has("memory cgroup off") && !this.#commandLine.includes("cgroup_enable=memory"));
    switch (path) {
      case "/proc/sys/kernel/hostname":
        return `${(await this.#components.board()).hostname}\n`;
      case "/etc/os-release":
        return `PRETTY_NAME="${(await this.#components.board()).operatingSystem}"\n`;
      case "/proc/meminfo": {
        const kibibytes = Math.round((await this.#components.board()).memoryBytes / 1024);
        return `MemTotal: ${kibibytes} kB\nMemAvailable: ${Math.round(kibibytes * 0.8)} kB\n`;
      }
      case "/sys/fs/cgroup/cgroup.controllers":
        return `cpuset cpu io ${withoutMemoryCgroup ? "" : "memory "}pids\n`;
      case "/proc/cmdline":
        return `${faults.has("memory cgroup off") ? "cgroup_disable=memory " : ""}${this.#commandLine}`;
      default: {
        const device = /^\/sys\/block\/(\w+)\/device\/type$/.exec(path)?.[1];
        const disk = (await this.#components.board()).storage.find(({ name }) => name === device);
        return disk && (disk.type === "emmc" ? "MMC\n" : "SD\n");
      }
    }
  }

  async #view(): Promise<MachineView> {
    const { root, address } = this.#place;
    return {
      root,
      address,
      board: await this.#components.board(),
      systemd: this.#systemd,
      faults: () => this.#faults(),
      nowMs: () => this.#nowMs(),
      setClock: (nowMs) => {
        this.#clockOffsetMs = nowMs - this.#components.clock.now();
      },
      isTaken: async (port) =>
        (await this.#systemd.runsSomething()) ? this.#answers(port) : !(await this.#isFree(port)),
    };
  }

  async #nowMs(): Promise<number> {
    const { clock } = this.#components;
    if (this.#clockOffsetMs !== undefined) return clock.now() + this.#clockOffsetMs;
    const { faults } = await this.#faults();
    return faults.has("clock 1970") ? FIRST_BOOT_MS + clock.monotonic() - this.#bootedAtMs : clock.now();
  }

  async #faults(): Promise<HostFaults> {
    const text = await readFile(this.#place.faultFile, "utf8").catch(() => "");
    const found = parseHostFaults(text);
    const unknown = found.unknown.join(", ");
    if (unknown !== this.#unknownFaults) {
      this.#unknownFaults = unknown;
      const known = hostFaults.join(", ");
      if (unknown !== "") {
        this.#components.logger.warn(
          { unknown: found.unknown },
          `There are no such faults of a simulated machine; there are: ${known}`,
        );
      }
    }
    return found;
  }

  async #needSpace(path: string): Promise<void> {
    if (!(await this.#faults()).faults.has("disk full")) return;
    throw new MeshError("RESOURCE_EXHAUSTED", `The disk of this machine is full: ${path} cannot be written`);
  }

  /** A shell is this computer's; what it runs is the machine's. */
  #commandOf(program: string, args: readonly string[]): readonly string[] {
    const { root } = this.#place;
    return program === "/bin/sh"
      ? [program, ...args.map((path) => join(root, path))]
      : [join(root, program), ...args];
  }

  /** Programs may be scripts for the Node that runs this peer. */
  async #environment(): Promise<Readonly<Record<string, string>>> {
    const text = await readFile(this.#place.environmentFile, "utf8").catch(() => "");
    const variables = [...text.matchAll(/^\s*([A-Za-z_]\w*)=(.*?)\s*$/gm)].map(
      ([, name = "", value = ""]) => [name, value.replace(/^(["'])(.*)\1$/, "$2")],
    );
    return {
      PATH: [
        programFolder(this.#place.root),
        dirname(process.execPath),
        process.env.PATH ?? "/usr/bin:/bin",
      ].join(":"),
      HOME: this.#place.root,
      ...Object.fromEntries(variables),
    };
  }

  /** Whether the machine's own programs listen there. */
  async #answers(port: number): Promise<boolean> {
    const socket = connect({ host: this.#place.address, port });
    return new Promise((resolve) => {
      socket.on("connect", () => resolve(true)).on("error", () => resolve(false));
    }).finally(() => socket.destroy()) as Promise<boolean>;
  }

  async #isFree(port: number): Promise<boolean> {
    const server = createServer();
    return new Promise<boolean>((resolve) => {
      server.on("error", () => resolve(false));
      server.listen({ host: this.#place.address, port, exclusive: true }, () =>
        server.close(() => resolve(true)),
      );
    });
  }
}
