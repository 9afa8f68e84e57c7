import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildK3sStandIn } from "../k3s/build.ts";
import { type ClusterAccess, clusterAccess } from "../k3s/cli/cluster-access.ts";
import { REAL_CONTROL_PLANE, runKubectl } from "./kubernetes-tools.ts";
import type { Cleanup } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

export interface K3sMachinesOptions {
  readonly version?: string;
  /** Whether the control plane is simulated, which needs no programs. */
  readonly isSimulated?: boolean;
}

/** Simulated machines for the stand-in for K3s, each with its own root directory and loopback address. Needs no root. */
export class K3sMachines {
  readonly #directory: string;
  readonly #cleanup: Cleanup;
  readonly #variables: Readonly<Record<string, string>>;
  /** K3s always uses port 6443, so each machine needs an unused address. */
  readonly #network = `127.${randomInt(100, 250)}.${randomInt(1, 255)}`;
  #count = 0;

  private constructor(directory: string, cleanup: Cleanup, isSimulated: boolean) {
    this.#directory = directory;
    this.#cleanup = cleanup;
    this.#variables = isSimulated
      ? { K3S_STAND_IN_SHARED_ETCD: join(directory, "etcd") }
      : REAL_CONTROL_PLANE;
  }

  static async create(
    cleanup: Cleanup,
    { version = "v1.37.2+k3s1", isSimulated = false }: K3sMachinesOptions = {},
  ): Promise<K3sMachines> {
    const directory = cleanup.temporaryDirectory();
    await buildK3sStandIn({ file: join(directory, "k3s"), version });
    return new K3sMachines(directory, cleanup, isSimulated);
  }

  /** A machine that has never run K3s. @param variables extra environment variables for the stand-in */
  add(name: string, variables: Readonly<Record<string, string>> = {}): K3sMachine {
    const address = `${this.#network}.${++this.#count}`;
    const machine = new K3sMachine(name, address, this.#directory, { ...this.#variables, ...variables });
    this.#cleanup.add(() => machine.stop());
    return machine;
  }
}

export class K3sMachine {
  readonly name: string;
  readonly address: string;
  /** Its root directory. */
  readonly root: string;
  readonly #program: string;
  readonly #variables: Readonly<Record<string, string>>;
  #child: ChildProcess | undefined;
  #log = "";

  constructor(
    name: string,
    address: string,
    directory: string,
    variables: Readonly<Record<string, string>> = {},
  ) {
    this.#variables = variables;
    this.name = name;
    this.address = address;
    this.root = join(directory, name);
    this.#program = join(directory, "k3s");
    this.write("/etc/hostname", `${name}\n`);
  }

  get url(): string {
    return `https://${this.address}:6443`;
  }

  get kubeconfig(): string {
    return join(this.root, "etc/rancher/k3s/k3s.yaml");
  }

  /** Output since the latest start. */
  get log(): string {
    return this.#log;
  }

  get env(): NodeJS.ProcessEnv {
    return {
      ...process.env,
      NODE: process.execPath,
      // Never the cluster of the person who runs the tests.
      KUBECONFIG: this.kubeconfig,
      K3S_STAND_IN_ROOT: this.root,
      K3S_STAND_IN_ADDRESS: this.address,
      ...this.#variables,
    };
  }

  write(path: string, content: string): void {
    const file = join(this.root, path);
    mkdirSync(join(file, ".."), { recursive: true });
    writeFileSync(file, content);
  }

  read(path: string): string {
    return readFileSync(join(this.root, path), "utf8");
  }

  /** The token that servers join with, which grants full access. */
  get serverToken(): string {
    return this.read("/var/lib/rancher/k3s/server/token").trim();
  }

  /** Starts `k3s server` or `k3s agent` without waiting. */
  start(...args: readonly string[]): void {
    this.#log = "";
    this.#child = spawn(this.#program, args, { env: this.env, stdio: ["ignore", "ignore", "pipe"] });
    this.#child.stderr?.on("data", (chunk: Buffer) => {
      this.#log += chunk.toString();
    });
  }

  /** Starts a server and waits until it is up. */
  async startServer(...args: readonly string[]): Promise<void> {
    this.start("server", ...args);
    await this.says("k3s is up and running");
  }

  /** Waits for a line of its log. */
  async says(text: string): Promise<void> {
    await waitFor(`${this.name} says "${text}"`, () => this.#log.includes(text)).catch((error: unknown) => {
      throw new Error(`${this.name} said:\n${this.#log}`, { cause: error });
    });
  }

  /** Waits until K3s ends by itself. @returns its exit code */
  async ended(): Promise<number> {
    const child = this.#child;
    await waitFor(`${this.name} ends`, () => child?.exitCode !== null);
    return child?.exitCode ?? 0;
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const exited = new Promise((resolve) => child.on("exit", resolve));
    child.kill(signal);
    await exited;
  }

  /** Runs a K3s command to completion. @returns its output @throws Error with its error output */
  async run(...args: readonly string[]): Promise<string> {
    const { stdout } = await promisify(execFile)(this.#program, args, { env: this.env });
    return stdout.trim();
  }

  /** A token that joins agents for an hour. */
  createToken(): Promise<string> {
    return this.run("token", "create", "--ttl", "1h");
  }

  /** Runs kubectl as an administrator. @returns what it printed */
  kubectl(...args: readonly string[]): Promise<string> {
    return runKubectl(this.kubeconfig, ...args);
  }

  /** The API, as an administrator. */
  get cluster(): ClusterAccess {
    if (!existsSync(this.kubeconfig)) throw new Error(`${this.name} has no kubeconfig yet`);
    return clusterAccess(this.kubeconfig);
  }
}
