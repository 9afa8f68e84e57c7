import { randomBytes } from "node:crypto";
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { NodeIdentity } from "../cli/node-options.ts";
import {
  type Etcd,
  endRemoved,
  MEMBER_LOG,
  MEMBER_NAME,
  type Member,
  newMemberName,
} from "../datastore/etcd.ts";
import { SqliteStore } from "../datastore/sqlite-store.ts";
import { type Store, StoreUnavailableError } from "../datastore/store.ts";
import { FatalError } from "../log.ts";
import type { ClusterFiles } from "../pki/cluster-files.ts";
import { waitUntil } from "../polling.ts";

const REMOVAL_CHECK_MS = 250;
/** Holds the path of the shared file. */
const MEMBER_DATA = `${MEMBER_LOG}/simulated`;
const SUFFIX = ".etcd";
/** `home` is a file of the member's machine: the data is abandoned when none of them is there any more. */
const SCHEMA = `CREATE TABLE IF NOT EXISTS member (
  id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, address TEXT UNIQUE, pid INTEGER, home TEXT
)`;

interface MemberRow {
  readonly id: number;
  readonly name: string;
  readonly address: string;
  readonly pid: number;
  readonly home: string;
}

/**
 * A simulated etcd, for servers on one computer that has no real one: they share a SQLite file. A member counts as up
 * while its process runs, and without a majority nothing can be read or written.
 */
export class SimulatedEtcd implements Etcd {
  readonly #files: ClusterFiles;
  readonly #node: NodeIdentity;
  readonly #directory: string;
  #opened: DatabaseSync | undefined;

  /** @param directory where the servers of this computer have such files */
  constructor(files: ClusterFiles, node: NodeIdentity, directory: string) {
    this.#files = files;
    this.#node = node;
    this.#directory = directory;
  }

  get name(): string {
    return this.#files.read(MEMBER_NAME).trim();
  }

  async restart(): Promise<void> {
    this.#database.prepare("UPDATE member SET pid = ? WHERE name = ?").run(process.pid, this.name);
    await this.#untilHealthy();
  }

  createCluster(): Promise<void> {
    this.#removeAbandoned();
    this.#begin();
    return Promise.resolve();
  }

  async join(members: readonly Member[]): Promise<void> {
    const url = members[0]?.clientUrls[0];
    if (url === undefined) throw new FatalError("the cluster has no member of etcd that answers");
    const file = fileURLToPath(url);
    this.#opened = openMembers(file);
    await this.#untilHealthy();
    this.#enter(file);
  }

  restore(snapshot: string): Promise<void> {
    this.#begin(snapshot);
    return Promise.resolve();
  }

  async forgetOthers(): Promise<void> {
    const copy = this.#copy();
    await this.restore(copy);
    rmSync(copy);
  }

  openStore(): Store {
    const store = new SqliteStore(this.#file);
    setInterval(() => {
      if (!this.#rows().some(({ name }) => name === this.name)) endRemoved(this.#files);
    }, REMOVAL_CHECK_MS);
    const whenHealthy = <T>(work: () => Promise<T>): Promise<T> =>
      this.#isHealthy() ? work() : Promise.reject(new StoreUnavailableError("etcdserver: request timed out"));
    return {
      list: (prefix) => whenHealthy(() => store.list(prefix)),
      write: (...change) => whenHealthy(() => store.write(...change)),
    };
  }

  members(): Promise<readonly Member[]> {
    const clientUrls = [pathToFileURL(this.#file).href];
    const members = this.#rows().map(({ id, name, address }) => ({
      id: String(id),
      name,
      peerUrls: [`https://${address}:2380`],
      clientUrls,
      isLearner: false,
    }));
    return Promise.resolve(members);
  }

  remove(id: string): Promise<void> {
    this.#database.prepare("DELETE FROM member WHERE id = ?").run(id);
    return Promise.resolve();
  }

  snapshot(): Promise<Buffer> {
    const copy = this.#copy();
    const content = readFileSync(copy);
    rmSync(copy);
    return Promise.resolve(content);
  }

  get #file(): string {
    return this.#files.read(MEMBER_DATA);
  }

  get #database(): DatabaseSync {
    this.#opened ??= openMembers(this.#file);
    return this.#opened;
  }

  /** @returns the path of a copy that the caller owns */
  #copy(): string {
    const path = join(this.#directory, `${randomBytes(4).toString("hex")}.copy`);
    this.#database.prepare("VACUUM INTO ?").run(path);
    return path;
  }

  /** Starts a single-member cluster, with empty data or from a copy. */
  #begin(copyOf?: string): void {
    this.#opened?.close();
    this.#opened = undefined;
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    const file = join(this.#directory, randomBytes(8).toString("hex") + SUFFIX);
    if (copyOf !== undefined) copyFileSync(copyOf, file);
    this.#opened = openMembers(file);
    this.#opened.exec("DELETE FROM member");
    this.#enter(file);
  }

  /** Replaces any entry left by this machine's earlier attempt. */
  #enter(file: string): void {
    const [address] = this.#node.addresses;
    const name = newMemberName(this.#node);
    this.#files.write(MEMBER_NAME, name);
    this.#database
      .prepare("INSERT OR REPLACE INTO member (name, address, pid, home) VALUES (?, ?, ?, ?)")
      .run(name, address, process.pid, this.#files.path(MEMBER_NAME));
    // Last, because from then on it no longer joins through another server.
    this.#files.write(MEMBER_DATA, file);
  }

  #rows(): readonly MemberRow[] {
    return rowsOf(this.#database);
  }

  #isHealthy(): boolean {
    const rows = this.#rows();
    return rows.filter(({ pid }) => isRunning(pid)).length > rows.length / 2;
  }

  #untilHealthy(): Promise<void> {
    return waitUntil("Waiting for etcd server to become available", () => this.#isHealthy());
  }

  /** Deletes the data of clusters that have no machine any more. */
  #removeAbandoned(): void {
    if (!existsSync(this.#directory)) return;
    for (const name of readdirSync(this.#directory).filter((it) => it.endsWith(SUFFIX))) {
      const file = join(this.#directory, name);
      const database = openMembers(file);
      const isAbandoned = rowsOf(database).every(({ home }) => !existsSync(home));
      database.close();
      if (isAbandoned) for (const part of ["", "-wal", "-shm"]) rmSync(file + part, { force: true });
    }
  }
}

function openMembers(file: string): DatabaseSync {
  const database = new DatabaseSync(file, { timeout: 10_000 });
  database.exec(SCHEMA);
  return database;
}

function rowsOf(database: DatabaseSync): readonly MemberRow[] {
  return database.prepare("SELECT * FROM member").all() as unknown as readonly MemberRow[];
}

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
