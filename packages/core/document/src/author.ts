import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { Applied, Local } from "./commit/batch.ts";
import { clocksIn } from "./content/inspect-update.ts";
import type { DocumentSet, NodeReplica } from "./document-set.ts";
import { guidSchema, meshClient } from "./names.ts";

/**
 * Limit on tracked keys. A store rollback is detected in the first exchanges with other peers, long before
 * this is reached.
 */
const MAX_WRITTEN = 10_000;

const beginningSchema = z.object({ client: z.int().nonnegative(), clock: z.int().nonnegative() });
/** The client id and clock at which this process started writing. */
export type Beginning = z.infer<typeof beginningSchema>;

const keySchema = z.object({ collection: z.string(), id: z.string() });
type WrittenKey = z.infer<typeof keySchema>;

/**
 * Writes made before the first exchange, which may reveal that the disk lost data. Persisted until then, or a
 * restarted process would assume that other peers already know them.
 */
export const uncheckedSchema = z.object({
  mesh: beginningSchema.optional(),
  own: beginningSchema.extend({ guid: guidSchema }).optional(),
  meshKeys: z.array(keySchema).default([]),
  ownKeys: z.array(keySchema).default([]),
});
export type Unchecked = z.infer<typeof uncheckedSchema>;

/** The keys that this process has written to one document since it started. */
class WrittenKeys {
  readonly #keys = new Map<string, WrittenKey>();

  /** Returns the keys that are not tracked yet, or none once the limit is reached. */
  lacking(writes: readonly WrittenKey[]): WrittenKey[] {
    if (this.#keys.size >= MAX_WRITTEN) return [];
    const keys = writes.map(({ collection, id }) => ({ collection, id }));
    return keys.filter(({ collection, id }) => !this.#keys.has(`${collection}\0${id}`));
  }

  add(writes: readonly WrittenKey[]): void {
    if (this.#keys.size > MAX_WRITTEN) this.#keys.clear();
    for (const { collection, id } of writes) this.#keys.set(`${collection}\0${id}`, { collection, id });
  }

  get size(): number {
    return this.#keys.size;
  }

  [Symbol.iterator](): Iterator<WrittenKey> {
    return this.#keys.values();
  }
}

/** This peer's state as a writer. */
export class Author {
  readonly self: NodeId;
  readonly meshWritten = new WrittenKeys();
  readonly ownWritten = new WrittenKeys();
  /** The peers whose copy of this node's document has been compared record by record since the first write. */
  readonly verifiedPeers = new Set<NodeId>();
  /** Undefined until the first write to the mesh document. */
  meshBeginning: Beginning | undefined;
  /** The same for this node's document, in the first generation that was written to. */
  ownBeginning: (Beginning & { readonly guid: string }) | undefined;
  /** False until the first exchange with another peer, which may hold writes that this peer's disk lost. */
  isChecked = true;
  #epoch = "";
  #ordinal = 0;
  #meshEpoch = "";
  #meshClient = 0;

  /** `begin` must set the epoch before the first write. */
  constructor(self: NodeId) {
    this.self = self;
  }

  /**
   * Whether this peer has written without ruling out data loss. No other peer may build on those writes yet.
   */
  get isUncertain(): boolean {
    return !this.isChecked && (this.meshBeginning !== undefined || this.ownBeginning !== undefined);
  }

  /** The prefix of the generation ids of this node's document. */
  get epoch(): string {
    return this.#epoch;
  }

  /** The epoch from which the mesh document's client id is derived: the one in which the process started. */
  get meshEpoch(): string {
    return this.#meshEpoch;
  }

  /** The Yjs client id for the mesh document. */
  get meshClient(): number {
    return this.#meshClient;
  }

  /** The number of epochs this peer is known to have had, including the current one. */
  get ordinal(): number {
    return this.#ordinal;
  }

  /** Adopts the store's epoch. */
  begin({ epoch, ordinal }: { readonly epoch: string; readonly ordinal: number }): void {
    this.#ordinal = ordinal;
    this.#epoch = epoch;
    this.#meshEpoch = epoch;
    this.#meshClient = meshClient(this.self, epoch);
  }

  /** The writes that have not been checked against another peer; undefined if there are none. */
  get unchecked(): Unchecked | undefined {
    if (!this.isUncertain) return undefined;
    return {
      mesh: this.meshBeginning,
      own: this.ownBeginning,
      meshKeys: [...this.meshWritten],
      ownKeys: [...this.ownWritten],
    };
  }

  /** Restores the unchecked writes of an earlier process. */
  resume({ mesh, own, meshKeys, ownKeys }: Unchecked): void {
    this.meshBeginning = mesh;
    this.ownBeginning = own;
    this.meshWritten.add(meshKeys);
    this.ownWritten.add(ownKeys);
  }

  /** Starts a new line of generations, because the old one has diverged on other peers. */
  renew(epoch: string): void {
    this.#epoch = epoch;
    this.#ordinal++;
  }
}

/** Merges entries, given oldest first. Returns undefined if none is defined. */
export function joined(parts: readonly (Unchecked | undefined)[]): Unchecked | undefined {
  const said = parts.filter((part) => part !== undefined);
  if (said.length === 0) return undefined;
  return {
    mesh: said.find(({ mesh }) => mesh !== undefined)?.mesh,
    own: said.find(({ own }) => own !== undefined)?.own,
    meshKeys: said.flatMap(({ meshKeys }) => meshKeys),
    ownKeys: said.flatMap(({ ownKeys }) => ownKeys),
  };
}

/** The unchecked-write record to store with these updates; undefined if they add nothing new. */
export function newlyUnchecked(
  author: Author,
  set: DocumentSet,
  locals: readonly Local[],
): Unchecked | undefined {
  if (author.isChecked) return undefined;
  const parts = locals.map(({ replica, update, writes }): Unchecked | undefined => {
    const scope = set.scopeOf(replica);
    if (scope?.kind === "mesh") {
      const mesh = author.meshBeginning === undefined ? beginningOf(update, author.meshClient) : undefined;
      const meshKeys = author.meshWritten.lacking(writes);
      return mesh === undefined && meshKeys.length === 0 ? undefined : { mesh, meshKeys, ownKeys: [] };
    }
    const held = set.nodes.get(author.self);
    if (scope === undefined || held === undefined) return undefined;
    const own = author.ownBeginning === undefined ? ownBeginningOf(update, held) : undefined;
    const ownKeys = author.ownWritten.lacking(writes);
    return own === undefined && ownKeys.length === 0 ? undefined : { own, meshKeys: [], ownKeys };
  });
  return joined(parts);
}

/**
 * Records stored writes. Call before they become visible, because uncertain writes must not be shared yet.
 */
export function noteWritten(author: Author, set: DocumentSet, applied: readonly Applied[]): void {
  for (const { replica, local } of applied) {
    const scope = set.scopeOf(replica);
    if (local === undefined || scope === undefined) continue;
    const { update, writes } = local;
    if (scope.kind === "mesh") {
      author.meshBeginning ??= beginningOf(update, author.meshClient);
      author.meshWritten.add(writes);
      continue;
    }
    author.ownWritten.add(writes);
    const held = set.nodes.get(author.self);
    if (held !== undefined) author.ownBeginning ??= ownBeginningOf(update, held);
  }
}

/** Deletions advance no clock, but they count as writing, because they can lead to a new generation. */
function ownBeginningOf(update: Uint8Array, { guid, client, replica }: NodeReplica): Unchecked["own"] {
  return { guid, client, clock: clocksIn(update, client)?.from ?? replica.document.clockOf(client) };
}

/** A client's first clock in an update; undefined if the update has no structs from that client. */
function beginningOf(update: Uint8Array, client: number): Beginning | undefined {
  const clocks = clocksIn(update, client);
  return clocks && { client, clock: clocks.from };
}
