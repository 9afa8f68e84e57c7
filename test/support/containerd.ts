import { type ChildProcess, execFile, spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { kubernetesToolsDirectory, testImageArchive } from "./kubernetes-tools.ts";
import type { Cleanup } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

const STARTS_WITHIN_MS = 30_000;
const CGROUPS = "/sys/fs/cgroup";
const env = { ...process.env, PATH: `${kubernetesToolsDirectory}:${process.env.PATH}` };

export interface ContainerdOptions {
  /** The name of the network namespace in which it and its containers run. */
  readonly network: string;
}

/**
 * A containerd with runc for one test, in its own directory. It and its containers share a PID and a mount namespace, so no
 * shim, mount or cgroup is left behind.
 */
export class Containerd {
  readonly directory: string;
  readonly socket: string;
  readonly #options: ContainerdOptions;
  #child: ChildProcess | undefined;
  #log = "";

  private constructor(directory: string, options: ContainerdOptions) {
    this.directory = directory;
    this.socket = join(directory, "containerd.sock");
    this.#options = options;
  }

  /** Starts one that has the test image. */
  static async start(cleanup: Cleanup, options: ContainerdOptions): Promise<Containerd> {
    const containerd = new Containerd(cleanup.temporaryDirectory(), options);
    cleanup.add(() => containerd.stop());
    await containerd.#start();
    await containerd.importImage(testImageArchive);
    return containerd;
  }

  /** The parent cgroup in each hierarchy, named after the socket's directory. */
  get #cgroup(): string {
    return basename(this.directory);
  }

  get #data(): string {
    return join(this.directory, "data");
  }

  /** The init process of its namespaces; all others exit with it. */
  get #pid(): number | undefined {
    const parent = this.#child?.pid;
    const children = readFileSync(`/proc/${parent}/task/${parent}/children`, "utf8").trim();
    return children === "" ? undefined : Number(children);
  }

  /** Runs `ctr`, as in `ctr("run", "--detach", IMAGE, NAME)`. @returns its output @throws Error with its error output */
  async ctr(...args: readonly string[]): Promise<string> {
    // It mounts images itself, from data that only containerd's own namespaces show.
    const there = ["--target", String(this.#pid), "--mount", "--pid", "ctr", "--address", this.socket];
    const command = [...there, "--namespace", this.#cgroup, ...args];
    const { stdout } = await promisify(execFile)("nsenter", command, { env });
    return stdout.trim();
  }

  /** Imports images from a Docker or OCI archive. */
  async importImage(archive: string): Promise<void> {
    await this.ctr("images", "import", archive);
  }

  async #start(): Promise<void> {
    mkdirSync(this.#data);
    const configuration = join(this.directory, "config.toml");
    writeFileSync(configuration, this.#configuration());
    // Not `ip netns exec`, which hides the cgroups.
    const wrapper = ["nsenter", `--net=/run/netns/${this.#options.network}`];
    const alone = [
      "unshare",
      "--pid",
      "--fork",
      "--kill-child",
      "--mount-proc",
      "--uts",
      "--propagation",
      "slave",
    ];
    // It syncs every write, and the data is disposable, so tmpfs is faster than a disk.
    const script = 'mount -t tmpfs containerd "$0" && exec containerd --config "$1"';
    const command = ["sh", "-c", script, this.#data, configuration];
    const [program = "", ...args] = [...wrapper, ...alone, ...command];
    const child = spawn(program, args, { env, stdio: ["ignore", "ignore", "pipe"] });
    this.#child = child;
    child.stderr.on("data", (chunk: Buffer) => {
      this.#log += chunk.toString();
    });
    const isUp = async () => child.exitCode !== null || (await this.ctr("version").catch(() => undefined));
    await waitFor("containerd", isUp, { withinMs: STARTS_WITHIN_MS });
    if (child.exitCode !== null) throw new Error(`containerd ended:\n${this.#log}`);
  }

  #configuration(): string {
    return `version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri"]
root = "${this.#data}/root"
state = "${this.#data}/state"
[grpc]
address = "${this.socket}"
[plugins."io.containerd.internal.v1.opt"]
path = "${this.#data}/opt"
`;
  }

  /** Ends it with all containers. */
  async stop(): Promise<void> {
    const child = this.#child;
    if (child?.pid !== undefined && child.exitCode === null && child.signalCode === null) {
      const exited = new Promise((resolve) => child.once("exit", resolve));
      // Its parent exits once all other processes in the namespace have.
      process.kill(this.#pid ?? child.pid, "SIGKILL");
      await exited;
    }
    const hierarchies = [CGROUPS, ...readdirSync(CGROUPS).map((name) => join(CGROUPS, name))];
    for (const hierarchy of hierarchies) removeCgroup(join(hierarchy, this.#cgroup));
  }
}

/** Cgroups can only be removed one by one, the innermost first. */
function removeCgroup(path: string): void {
  if (!existsSync(path)) return;
  for (const entry of readdirSync(path, { withFileTypes: true }))
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  rmdirSync(path);
}
