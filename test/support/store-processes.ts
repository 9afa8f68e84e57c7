import { type ChildProcess, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type {
  Replica,
  StoreContainer,
  Topology,
} from "../../packages/features/deployments/src/store/topology.ts";
import { freePorts } from "./free-ports.ts";
import { kubernetesPath } from "./kubernetes-tools.ts";
import type { Cleanup } from "./peer-process.ts";

export interface StoreProgram {
  readonly containers: (topology: Topology) => readonly StoreContainer[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs the commands of a store's containers as processes. Each replica has its own loopback address and directory. */
export class StoreProcesses {
  readonly directory: string;
  readonly replicas: readonly Replica[];
  readonly ports: Pick<Topology, "clientPort" | "peerPort">;
  readonly #program: StoreProgram;
  readonly #running = new Map<string, ChildProcess[]>();
  #output = "";

  private constructor(directory: string, count: number, ports: readonly number[], program: StoreProgram) {
    const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`;
    this.directory = directory;
    this.replicas = Array.from({ length: count }, (_, index) => `${network}.${index + 1}`).map((ip) => ({
      host: ip,
      ip,
    }));
    this.ports = { clientPort: ports[0] ?? 0, peerPort: ports[1] ?? 0 };
    this.#program = program;
  }

  /** Starts nothing yet. */
  static async create(cleanup: Cleanup, count: number, program: StoreProgram): Promise<StoreProcesses> {
    const directory = cleanup.temporaryDirectory("store-");
    const processes = new StoreProcesses(directory, count, await freePorts(2), program);
    cleanup.add(() => processes.kill(...processes.hosts));
    return processes;
  }

  get hosts(): string[] {
    return this.replicas.map(({ host }) => host);
  }

  /** The end of what all processes have printed. */
  get output(): string {
    return this.#output;
  }

  async start(...hosts: readonly string[]): Promise<void> {
    for (const host of hosts) {
      const cwd = join(this.directory, host);
      await mkdir(cwd, { recursive: true });
      const containers = this.#program.containers({ hosts: this.hosts, listenAddress: host, ...this.ports });
      this.#running.set(
        host,
        containers.map((container) => this.#spawn(host, cwd, container)),
      );
    }
  }

  /** Kills every process of these replicas at the same moment. */
  async kill(...hosts: readonly string[]): Promise<void> {
    const exits = this.#alive(hosts).map((child) => once(child, "exit"));
    this.signal("SIGKILL", ...hosts);
    await Promise.all(exits);
  }

  signal(signal: NodeJS.Signals, ...hosts: readonly string[]): void {
    for (const { pid } of this.#alive(hosts)) if (pid !== undefined) process.kill(-pid, signal);
  }

  async wipe(host: string): Promise<void> {
    await rm(join(this.directory, host), { recursive: true });
  }

  #alive(hosts: readonly string[]): ChildProcess[] {
    const children = hosts.flatMap((host) => this.#running.get(host) ?? []);
    return children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
  }

  #spawn(host: string, cwd: string, { name, command, env = [] }: StoreContainer): ChildProcess {
    const expand = (text: string) => text.replaceAll("$(POD_NAME)", host);
    const [program = "", ...args] = command.map(expand);
    const own = Object.fromEntries(env.map(({ name, value }) => [name, expand(value)]));
    const child = spawn(program, args, {
      cwd,
      env: { PATH: kubernetesPath, POD_NAME: host, ...this.#program.env, ...own },
      // A process group, so that a signal reaches the script's children too.
      detached: true,
      stdio: ["ignore", "pipe", "pipe"],
    });
    const record = (chunk: Buffer) => {
      this.#output = `${this.#output}${host} ${name}: ${chunk.toString()}`.slice(-20_000);
    };
    child.stdout.on("data", record);
    child.stderr.on("data", record);
    return child;
  }
}
