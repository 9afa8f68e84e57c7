import type { NodeId } from "@pi-controller/schema";
import * as z from "zod";
import type { Applied, Local } from "./commit/batch.ts";
import { clocksIn } from "./content/inspect-update.ts";
import type { DocumentSet } from "./document-set.ts";
import { guidSchema, meshClient } from "./names.ts";

/**
 * More written records than this are not remembered: a store that was set back is found at the first
 * exchanges with other peers, long before.
 */
const MAX_WRITTEN = 10_000;

const beginningSchema = z.object({ client: z.int().nonnegative(), clock: z.int().nonnegative() });
/** Where this process has begun to write. */
export type Beginning = z.infer<typeof beginningSchema>;

const keySchema = z.object({ collection: z.string(), id: z.string() });
type WrittenKey = z.infer<typeof keySchema>;

/**
 * What a peer has written before the first exchange that could show whether its disk has lost anything. Kept in the
 * store until then: a process that starts in between would take it for what others know.
 */
export const uncheckedSchema = z.object({
  mesh: beginningSchema.optional(),
  own: beginningSchema.extend({ guid: guidSchema }).optional(),
  meshKeys: z.array(keySchema).default([]),
  ownKeys: z.array(keySchema).default([]),
});
export type Unchecked = z.infer<typeof uncheckedSchema>;

/** What this process has written into one document since it started. */
class WrittenKeys {
  readonly #keys = new Map<string, WrittenKey>();

  /** Which of them were not written before; none any more when there are too many to remember. */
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

/** This peer as a writer. */
export class Author {
  readonly self: NodeId;
  readonly meshWritten = new WrittenKeys();
  readonly ownWritten = new WrittenKeys();
  /** Unset as long as nothing was written into the mesh document. */
  meshBeginning: Beginning | undefined;
  /** The same of the own document, in the generation that was written first. */
  ownBeginning: (Beginning & { readonly guid: string }) | undefined;
  /** False until there was an exchange with another peer, who may have what this one's disk has lost. */
  isChecked = true;
  #epoch = "";
  #ordinal = 0;
  #meshEpoch = "";
  #meshClient = 0;

  /** Writes nothing before `begin` has told the epoch. */
  constructor(self: NodeId) {
    this.self = self;
  }

  /** Whether it has written though others may have what its disk has lost: nobody should build on that yet. */
  get isUncertain(): boolean {
    return !this.isChecked && (this.meshBeginning !== undefined || this.ownBeginning !== undefined);
  }

  /** Names the generations of the own document. */
  get epoch(): string {
    return this.#epoch;
  }

  /** What the client id in the mesh document is made of: the epoch that the process has started in. */
  get meshEpoch(): string {
    return this.#meshEpoch;
  }

  /** The Yjs client id for the mesh document. */
  get meshClient(): number {
    return this.#meshClient;
  }

  /** How many epochs this peer has had, this one included, as far as it knows. */
  get ordinal(): number {
    return this.#ordinal;
  }

  /** Goes on in an epoch that is the store's. */
  begin({ epoch, ordinal }: { readonly epoch: string; readonly ordinal: number }): void {
    this.#ordinal = ordinal;
    this.#epoch = epoch;
    this.#meshEpoch = epoch;
    this.#meshClient = meshClient(this.self, epoch);
  }

  /** What was written and not checked yet; undefined when that is nothing, or all is checked. */
  get unchecked(): Unchecked | undefined {
    if (!this.isUncertain) return undefined;
    return {
      mesh: this.meshBeginning,
      own: this.ownBeginning,
      meshKeys: [...this.meshWritten],
      ownKeys: [...this.ownWritten],
    };
  }

  /** Takes over what a process before this one has written unchecked. */
  resume({ mesh, own, meshKeys, ownKeys }: Unchecked): void {
    this.meshBeginning = mesh;
    this.ownBeginning = own;
    this.meshWritten.add(meshKeys);
    this.ownWritten.add(ownKeys);
  }

  /** Starts a new line of generations: the old one has been continued differently elsewhere. */
  renew(epoch: string): void {
    this.#epoch = epoch;
    this.#ordinal++;
  }
}

/** All that several entries say, the oldest first; undefined when they say nothing. */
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

/** What the author would have to write about what is about to be written; undefined when that is nothing new. */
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
    const begun = author.ownBeginning === undefined ? beginningOf(update, held.client) : undefined;
    const ownKeys = author.ownWritten.lacking(writes);
    if (begun === undefined && ownKeys.length === 0) return undefined;
    return { own: begun && { guid: held.guid, ...begun }, meshKeys: [], ownKeys };
  });
  return joined(parts);
}

/** Tells the author what was stored. Call before anybody can see it: what is uncertain is for nobody yet. */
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
    if (held === undefined) continue;
    const beginning = beginningOf(update, held.client);
    author.ownBeginning ??= beginning && { guid: held.guid, ...beginning };
  }
}

/** Where a client went on writing with an update; undefined when that has nothing of it. */
function beginningOf(update: Uint8Array, client: number): Beginning | undefined {
  const clocks = clocksIn(update, client);
  return clocks && { client, clock: clocks.from };
}
