import type { Clock } from "@pi-controller/runtime";
import type { MeshError } from "@pi-controller/schema";
import { majorityOf } from "../engines.ts";
import {
  checkEntries,
  idsOf,
  invalidCursor,
  type ListQuery,
  listedPrefix,
  MAX_OBJECT_BYTES,
  notAnObject,
  type ObjectAddress,
  type ObjectEntries,
  type ObjectPage,
  type ObjectStore,
  storageKey,
  storeFull,
  storeUnavailable,
} from "../object-store.ts";
import { type Command, pairsOf, ValkeyConnection } from "./connection.ts";
import { agreedPrimary, isUndisputed } from "./primary.ts";
import { Sentinels, type ValkeyLocation } from "./sentinels.ts";

const TIMEOUT_MS = 8_000;
/** A write waits one round for every connected replica, and further rounds for a majority. */
const ROUND_MS = 500;
const MAX_ROUNDS = 10;
/** Well below the time that a failover takes, so that reads leave an old primary before the new one accepts writes. */
const PRIMARY_CACHE_MS = 1_000;
/** Functions can write larger hashes than we do. This leaves room for Valkey's overhead on the largest valid object. */
const MAX_HASH_BYTES = 4 * MAX_OBJECT_BYTES;
/** Bounds the work for one page when few keys match. */
const MAX_SCANS_PER_PAGE = 32;
/** Valkey has no empty hashes, so an object without entries has this field, which is not a valid key. */
const EMPTY_FIELD = "";

interface Server {
  readonly host: string;
  /** Separate connections, because waiting for replicas blocks one. */
  readonly reads: ValkeyConnection;
  readonly writes: ValkeyConnection;
}

interface Write {
  readonly commands: readonly Command[];
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

type Send = (...commands: Command[]) => Promise<unknown[]>;

/** Keeps each object as a hash on the primary. The package's README explains when a write counts as durable. */
export class ValkeyStore implements ObjectStore {
  readonly #clock: Clock;
  readonly #servers: readonly Server[];
  readonly #sentinels: Sentinels;
  #lookup: { readonly server: Promise<Server>; readonly startedMs: number } | undefined;
  #waiting: Write[] = [];
  #isWriting = false;

  constructor({ clock }: { readonly clock: Clock }, location: ValkeyLocation) {
    const { replicas, clientPort: port, password } = location;
    const connect = (ip: string) => new ValkeyConnection({ ip, port, password, timeoutMs: TIMEOUT_MS });
    this.#clock = clock;
    this.#servers = replicas.map(({ host, ip }) => ({ host, reads: connect(ip), writes: connect(ip) }));
    this.#sentinels = new Sentinels(location);
  }

  async get(address: ObjectAddress): Promise<ObjectEntries | undefined> {
    const key = storageKey(address);
    const { reads } = await this.#primary();
    return reads.use(async (send) => {
      const [bytes] = await send(["MEMORY", "USAGE", key, "SAMPLES", 0]);
      if (typeof bytes === "number" && bytes > MAX_HASH_BYTES) throw notAnObject(key);
      const [hash] = await send(["HGETALL", key]);
      if (hash instanceof Error)
        throw hash.message.startsWith("WRONGTYPE") ? notAnObject(key) : refusal(hash);
      const entries = pairsOf(hash);
      if (entries.size === 0) return undefined;
      entries.delete(EMPTY_FIELD);
      return entries;
    });
  }

  async put(address: ObjectAddress, entries: ObjectEntries): Promise<void> {
    const key = storageKey(address);
    checkEntries(entries);
    const fields = [...entries].flatMap(([name, value]) => [name, Buffer.from(value)]);
    const fill: Command = ["HSET", key, ...(fields.length > 0 ? fields : [EMPTY_FIELD, ""])];
    await this.#write([["MULTI"], ["DEL", key], fill, ["EXEC"]]);
  }

  async delete(address: ObjectAddress): Promise<void> {
    await this.#write([["DEL", storageKey(address)]]);
  }

  async list(query: ListQuery): Promise<ObjectPage> {
    const pattern = `${listedPrefix(query).replaceAll(/[\\*?[\]]/g, "\\$&")}*`;
    const { reads } = await this.#primary();
    return reads.use(async (send) => {
      // A SCAN cursor would skip keys in any other server process, so our cursor identifies the process that issued it.
      const runId = await runIdOf(send);
      const [, from, start] = /^(\w+)-(\d{1,19})$/.exec(query.cursor ?? `${runId}-0`) ?? [];
      if (from !== runId || start === undefined) throw invalidCursor();
      const keys: Buffer[] = [];
      let position = start;
      for (let scans = 0; scans < MAX_SCANS_PER_PAGE && keys.length < query.limit; scans++) {
        const count = query.limit - keys.length;
        const [reply] = await send(["SCAN", position, "MATCH", pattern, "COUNT", count, "TYPE", "hash"]);
        if (reply instanceof Error) throw refusal(reply);
        const [next, found] = reply as [Buffer, Buffer[]];
        keys.push(...found);
        position = next.toString();
        if (position === "0") break;
      }
      const nextCursor = position === "0" ? undefined : `${runId}-${position}`;
      return { ids: idsOf(query.partition, keys), nextCursor };
    });
  }

  close(): void {
    this.#sentinels.close();
    for (const { reads, writes } of this.#servers) {
      reads.close();
      writes.close();
    }
  }

  async #primary(): Promise<Server> {
    const [only, second] = this.#servers;
    if (only !== undefined && second === undefined) return only;
    const nowMs = this.#clock.monotonic();
    if (this.#lookup === undefined || nowMs - this.#lookup.startedMs > PRIMARY_CACHE_MS)
      this.#lookup = { server: this.#askForPrimary(), startedMs: nowMs };
    return this.#lookup.server;
  }

  async #askForPrimary(): Promise<Server> {
    const primary = agreedPrimary(await this.#sentinels.survey(), this.#servers.length);
    const server = this.#servers.find(({ host }) => host === primary);
    if (server === undefined) throw storeUnavailable("it has no primary at the moment");
    return server;
  }

  #write(commands: readonly Command[]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ commands, resolve, reject });
      if (!this.#isWriting) void this.#writeWaiting();
    });
  }

  /** Group commit: the writes that arrive during one batch form the next, and share its disk syncs. */
  async #writeWaiting(): Promise<void> {
    this.#isWriting = true;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting;
      this.#waiting = [];
      await this.#commit(batch).catch((error: unknown) => {
        for (const { reject } of batch) reject(error);
      });
    }
    this.#isWriting = false;
  }

  async #commit(batch: readonly Write[]): Promise<void> {
    const { host, writes } = await this.#primary();
    await writes.use(async (send) => {
      const replies = await send(...batch.flatMap(({ commands }) => commands));
      const accepted = batch.filter(({ commands, reject }) => {
        const own = replies.splice(0, commands.length).flat();
        const error = own.find((reply) => reply instanceof Error);
        if (error !== undefined) reject(refusal(error));
        return error === undefined;
      });
      // A single replica has synced its disk before it replies.
      if (accepted.length > 0 && this.#servers.length > 1) await this.#awaitReplication(host, send);
      for (const { resolve } of accepted) resolve();
    });
  }

  async #awaitReplication(host: string, send: Send): Promise<void> {
    const replicas = this.#servers.length;
    const needed = majorityOf(replicas) - 1;
    // Deleting a missing key replicates nothing, although an earlier, unconfirmed delete may be why it is missing.
    // PUBLISH is always replicated, so the wait covers everything before it.
    const [, role] = await send(["PUBLISH", "commits", ""], ["ROLE"]);
    const followers: unknown = Array.isArray(role) ? role[2] : undefined;
    if (!Array.isArray(followers)) throw storeUnavailable("its primary has changed");
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const synced = await syncedReplicas(send, round === 0 ? Math.max(followers.length, needed) : needed);
      if (synced >= replicas - 1) return;
      // A replica that lacks the write may be the one that is being promoted.
      if (!isUndisputed(host, await this.#sentinels.survey(), replicas))
        throw storeUnavailable("its primary is changing");
      if (synced >= needed) return;
    }
    throw storeUnavailable("a majority of its replicas did not confirm the write");
  }
}

/** How many replicas have this connection's writes on disk. It waits one round for `wanted` of them to receive the writes. */
async function syncedReplicas(send: Send, wanted: number): Promise<number> {
  // A replica answers WAITAOF's question before it syncs, and then not again for a second. After WAIT, it has synced.
  const [received] = await send(["WAIT", wanted, ROUND_MS]);
  if (received instanceof Error) throw refusal(received);
  const [reply] = await send(["WAITAOF", 1, Math.min(Number(received), wanted), ROUND_MS]);
  if (reply instanceof Error) throw refusal(reply);
  const [local, replicas] = Array.isArray(reply) ? (reply as unknown[]) : [];
  return local === 1 && typeof replicas === "number" ? replicas : 0;
}

/** A prefix of the random id that Valkey takes at each start. */
async function runIdOf(send: Send): Promise<string> {
  const [info] = await send(["INFO", "server"]);
  if (info instanceof Error) throw refusal(info);
  return /^run_id:(\w{8})/m.exec(String(info))?.[1] ?? "unknown";
}

function refusal({ message }: Error): MeshError {
  if (message.startsWith("OOM")) return storeFull();
  if (message.startsWith("NOREPLICAS"))
    return storeUnavailable("a majority of its replicas are not connected");
  return storeUnavailable(`Valkey returned an error: ${message.slice(0, 200)}`);
}
