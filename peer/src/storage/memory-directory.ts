// Each data directory can have a companion in memory, for what its disk refuses. It outlives the process, but not a reboot.
import { hash } from "node:crypto";
import { lstat, mkdtemp, readdir, readFile, rename, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { ifThere, SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { IDENTITY } from "./data-directory.ts";

/** An in-memory file system that every Linux has. */
const MEMORY = "/dev/shm";
/** The index of `starttime` among the fields after the command in proc_pid_stat(5). */
const START_TIME_FIELD = 19;

/** Its name is `pi-controller-DATADIR-IDENTITY-PROCESS-RANDOM`. */
export class MemoryDirectory {
  readonly dataDir: string;
  readonly #prefix: string;
  readonly #queue = new SerialQueue();
  #path: string | undefined;

  private constructor(dataDir: string) {
    this.dataDir = resolve(dataDir);
    this.#prefix = `pi-controller-${shortHash(this.dataDir)}-`;
  }

  /**
   * Takes over the directory that an earlier run of this node has left, if any. Removes those of former identities.
   *
   * @throws MeshError FAILED_PRECONDITION if its process is still running
   */
  static async open(dataDir: string): Promise<MemoryDirectory> {
    const memory = new MemoryDirectory(dataDir);
    for (const name of await readdir(MEMORY).catch(() => [])) {
      if (name.startsWith(memory.#prefix)) await memory.#adopt(name);
    }
    return memory;
  }

  /** Undefined while it does not exist. */
  get path(): string | undefined {
    return this.#path;
  }

  /** Creates it if necessary. @returns its path */
  ensure(): Promise<string> {
    return this.#queue.always(async () => (this.#path ??= await this.#create()));
  }

  async remove(): Promise<void> {
    if (this.#path !== undefined) await rm(this.#path, { recursive: true, force: true });
    this.#path = undefined;
  }

  async #create(): Promise<string> {
    const owner = (await processTag(process.pid)) ?? process.pid;
    return mkdtemp(join(MEMORY, `${this.#prefix}${await this.#identityTag()}-${owner}-`));
  }

  async #adopt(name: string): Promise<void> {
    const path = join(MEMORY, name);
    const stats = await lstat(path);
    // Every user can create entries here, and their content must never reach the data directory.
    if (!stats.isDirectory() || stats.uid !== process.getuid?.()) return;
    const [identity, owner = ""] = name.slice(this.#prefix.length).split("-");
    const pid = Number.parseInt(owner, 10);
    if (pid !== process.pid && (await processTag(pid)) === owner) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `Another peer is using ${this.dataDir}: stop it, or choose another data directory`,
      );
    }
    const ownIdentity = await this.#identityTag().catch(() => undefined);
    // The start fails without the identity, and the next one may still need this directory.
    if (ownIdentity === undefined) return;
    const isWanted = identity === ownIdentity && (await readdir(path)).length > 0;
    // Renaming replaces the new, empty directory.
    if (isWanted && this.#path === undefined) await rename(path, await this.ensure());
    else await rm(path, { recursive: true, force: true });
  }

  async #identityTag(): Promise<string> {
    return shortHash((await ifThere(readFile(join(this.dataDir, IDENTITY)))) ?? "");
  }
}

function shortHash(data: Buffer | string): string {
  return hash("sha256", data).slice(0, 16);
}

/** A process's id and start time, which stay unique when ids are reused. Undefined if it has ended. */
async function processTag(pid: number): Promise<string | undefined> {
  const stat = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => undefined);
  const fields = stat?.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields === undefined || fields[0] === "Z" ? undefined : `${pid}.${fields[START_TIME_FIELD]}`;
}
