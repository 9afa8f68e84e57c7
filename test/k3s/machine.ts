import { existsSync, readFileSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import { join, resolve } from "node:path";
import { FatalError } from "./log.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Where test machines have Kubernetes' programs and the tools around them. */
const MACHINE_PROGRAMS = ["/opt/kubernetes", "/opt/kubernetes-tools"];

/** The machine that this runs on: a real one, or a simulated one with its own root directory and loopback address. */
export class Machine {
  readonly #root: string;
  /** The only address to listen on; undefined for all. */
  readonly ownAddress: string | undefined;
  /** Directories with the real programs. If there are none, the control plane is simulated. */
  readonly programDirectories: readonly string[];
  /** The directory where simulated servers share their datastore. */
  readonly sharedEtcd: string;
  /** A version of K3s that fails to start here. */
  readonly brokenVersion: string | undefined;
  /** How many starts fail before one succeeds. */
  readonly failedStarts: number;
  /** How long each start is delayed. */
  readonly readyMs: number;
  /** How long a node may be silent before it counts as not ready. */
  readonly graceMs: number;

  constructor(env: Environment) {
    this.#root = resolve(env.K3S_STAND_IN_ROOT ?? "/");
    this.ownAddress = env.K3S_STAND_IN_ADDRESS;
    this.programDirectories = this.isPlayed
      ? (env.K3S_STAND_IN_PROGRAMS ?? "").split(":").filter((directory) => directory !== "")
      : MACHINE_PROGRAMS.filter((directory) => existsSync(directory));
    this.sharedEtcd = env.K3S_STAND_IN_SHARED_ETCD || this.path("/var/lib/rancher/k3s/simulated-etcd");
    this.brokenVersion = env.K3S_STAND_IN_BROKEN;
    this.failedStarts = numberOf(env, "K3S_STAND_IN_FAILED_STARTS", 0);
    this.readyMs = numberOf(env, "K3S_STAND_IN_READY_MS", 0);
    this.graceMs = numberOf(env, "K3S_STAND_IN_GRACE_MS", 40_000);
  }

  get hasRealControlPlane(): boolean {
    return this.programDirectories.length > 0;
  }

  /** The kubelet changes kernel settings and cgroups, so it only runs inside a test machine. */
  get hasRealKubelet(): boolean {
    return this.hasRealControlPlane && !this.isPlayed && existsSync("/run/systemd/container");
  }

  /** The address by which the machine's programs reach each other. */
  get loopback(): string {
    return this.ownAddress ?? "127.0.0.1";
  }

  /**
   * Returns the path of a real program.
   *
   * @throws FatalError if the machine does not have it
   */
  program(name: string): string {
    const found = this.programDirectories.map((directory) => join(directory, name)).find(existsSync);
    if (found === undefined) throw new FatalError(`this stand-in for K3s has no ${name} on this machine`);
    return found;
  }

  /** Maps a K3s path to this machine. A path that is already below the simulated machine's directory is unchanged. */
  path(path: string): string {
    return path.startsWith(`${this.#root}/`) ? path : join(this.#root, path);
  }

  get isPlayed(): boolean {
    return this.#root !== "/";
  }

  get hostName(): string {
    const file = this.path("/etc/hostname");
    if (this.isPlayed && existsSync(file)) return readFileSync(file, "utf8").trim().toLowerCase();
    return hostname().toLowerCase();
  }

  /** The address that other machines know it by. */
  get address(): string {
    if (this.ownAddress !== undefined) return this.ownAddress;
    const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    const first = all.find(({ family, internal }) => family === "IPv4" && !internal);
    if (first === undefined) throw new FatalError("no IPv4 address found on any interface; set node-ip");
    return first.address;
  }

  /** @throws FatalError without a default route, which K3s needs even when all addresses are given */
  requireDefaultRoute(): void {
    const routes = this.#read("/proc/net/route");
    const hasDefault = routes?.split("\n").some((line) => line.split("\t")[1] === "00000000");
    if (hasDefault === false)
      throw new FatalError('no default routes found in "/proc/net/route" or "/proc/net/ipv6_route"');
  }

  /** @throws FatalError without the memory cgroup, as on a Pi whose `cmdline.txt` doesn't turn it on */
  requireMemoryCgroup(): void {
    const controllers = this.#read("/sys/fs/cgroup/cgroup.controllers");
    if (controllers !== undefined) {
      if (!controllers.split(/\s+/).includes("memory"))
        throw new FatalError("failed to find memory cgroup (v2)");
      return;
    }
    if (!existsSync(this.path("/sys/fs/cgroup/memory"))) {
      if (this.isPlayed) return;
      throw new FatalError(
        'failed to find memory cgroup, you may need to add "cgroup_memory=1 cgroup_enable=memory" to your linux cmdline (/boot/cmdline.txt on a Raspberry Pi)',
      );
    }
    // Test machines have the cgroups of their host, and run a kubelet that accepts v1.
    if (this.isPlayed)
      throw new FatalError(
        "kubelet is configured to not run on a host using cgroup v1. cgroup v1 support is deprecated",
      );
  }

  /** @returns undefined if a simulated machine does not have the file */
  #read(path: string): string | undefined {
    const file = this.path(path);
    return existsSync(file) ? readFileSync(file, "utf8") : undefined;
  }
}

function numberOf(env: Environment, name: string, fallback: number): number {
  const value = Number(env[name] || fallback);
  if (!Number.isFinite(value) || value < 0) throw new FatalError(`${name}: expected a number, 0 or more`);
  return value;
}
