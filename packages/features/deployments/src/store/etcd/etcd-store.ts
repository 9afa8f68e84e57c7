import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { json } from "node:stream/consumers";
import { errorCode, errorMessage } from "@pi-controller/runtime";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import {
  checkEntries,
  idsOf,
  invalidCursor,
  type ListQuery,
  listedPrefix,
  notAnObject,
  type ObjectAddress,
  type ObjectEntries,
  type ObjectPage,
  type ObjectStore,
  storageKey,
  storeFull,
  storeUnavailable,
} from "../object-store.ts";
import type { Replica } from "../topology.ts";

const TIMEOUT_MS = 5_000;
/** Errors that prove that a request was never sent. */
const NOT_SENT = new Set(["ECONNREFUSED", "EHOSTUNREACH", "ENETUNREACH"]);

const answerSchema = z.object({
  kvs: z.array(z.object({ key: z.string(), value: z.string().default("") })).optional(),
  more: z.boolean().optional(),
  message: z.string().optional(),
});
type Answer = z.infer<typeof answerSchema>;

export interface EtcdLocation {
  readonly engine: "etcd";
  readonly replicas: readonly Replica[];
  readonly clientPort: number;
  /** PEM. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
}

const base64 = (data: string | Uint8Array): string => Buffer.from(data).toString("base64");

/** Keeps each object as one JSON value, through etcd's JSON gateway. Any member can answer, and reads are linearizable. */
export class EtcdStore implements ObjectStore {
  readonly #location: EtcdLocation;
  readonly #agent: Agent;
  /** The replicas in the order in which they are tried. One that fails moves to the end. */
  #replicas: readonly Replica[];
  #isClosed = false;

  constructor(location: EtcdLocation) {
    this.#location = location;
    this.#replicas = location.replicas;
    this.#agent = new Agent({ keepAlive: true, maxSockets: 32, ...location.tls });
  }

  async get(address: ObjectAddress): Promise<ObjectEntries | undefined> {
    const key = storageKey(address);
    const { kvs: [found] = [] } = await this.#call("range", { key: base64(key) });
    if (found === undefined) return undefined;
    const entries = decodeEntries(Buffer.from(found.value, "base64").toString());
    if (entries === undefined) throw notAnObject(key);
    return entries;
  }

  async put(address: ObjectAddress, entries: ObjectEntries): Promise<void> {
    const key = storageKey(address);
    checkEntries(entries);
    const encoded = Object.fromEntries([...entries].map(([name, value]) => [name, base64(value)]));
    await this.#call("put", { key: base64(key), value: base64(JSON.stringify(encoded)) });
  }

  async delete(address: ObjectAddress): Promise<void> {
    await this.#call("deleterange", { key: base64(storageKey(address)) });
  }

  /** The cursor is the last key of the previous page. */
  async list(query: ListQuery): Promise<ObjectPage> {
    const prefix = Buffer.from(listedPrefix(query));
    const last = query.cursor === undefined ? undefined : Buffer.from(query.cursor, "base64url");
    if (last !== undefined && !last.subarray(0, prefix.length).equals(prefix)) throw invalidCursor();
    const { kvs = [], more } = await this.#call("range", {
      key: base64(last === undefined ? prefix : Buffer.concat([last, Buffer.of(0)])),
      // This byte never occurs in UTF-8.
      range_end: base64(Buffer.concat([prefix, Buffer.of(0xff)])),
      limit: query.limit,
      keys_only: true,
    });
    const keys = kvs.map(({ key }) => Buffer.from(key, "base64"));
    const nextCursor = more ? keys.at(-1)?.toString("base64url") : undefined;
    return { ids: idsOf(query.partition, keys), nextCursor };
  }

  close(): void {
    this.#isClosed = true;
    this.#agent.destroy();
  }

  /** A write that may have arrived is not repeated, because applying it twice could undo another client's write in between. */
  async #call(method: "range" | "put" | "deleterange", body: object): Promise<Answer> {
    let reason = "the connection is closed";
    for (const replica of this.#replicas) {
      if (this.#isClosed) break;
      try {
        return await this.#post(replica, method, body);
      } catch (error) {
        reason = errorMessage(error);
        if (reason.includes("database space exceeded")) throw storeFull();
        this.#replicas = [...this.#replicas.filter((other) => other !== replica), replica];
        if (method !== "range" && !NOT_SENT.has(errorCode(error) ?? "")) break;
      }
    }
    throw storeUnavailable(reason);
  }

  async #post({ host, ip }: Replica, method: string, body: object): Promise<Answer> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const target = { host: ip, port: this.#location.clientPort, path: `/v3/kv/${method}`, headers: { host } };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...target, method: "POST", agent: this.#agent, signal }, resolve)
        .on("error", (error) => reject(signal.aborted ? new Error("the request to etcd timed out") : error))
        .end(JSON.stringify(body));
    });
    // The certificate proves that this is our etcd, which limits the size of a value.
    const answer = answerSchema.parse(await json(response));
    if (response.statusCode === 200) return answer;
    throw new Error(answer.message?.slice(0, 200) ?? `etcd responded with status ${response.statusCode}`);
  }
}

/** Not a zod record, which would drop an entry named `__proto__`. */
function decodeEntries(text: string): ObjectEntries | undefined {
  const parsed = parseJson(text);
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) return undefined;
  const entries = new Map<string, Uint8Array>();
  for (const [name, value] of Object.entries(parsed)) {
    if (typeof value !== "string") return undefined;
    entries.set(name, Buffer.from(value, "base64"));
  }
  return entries;
}
