import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { SerialQueue, shuffle } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import type { AlertsContext, SealedFile } from "../ports.ts";
import {
  type ChannelRecord,
  channelRecordSchema,
  channelsCollection,
  holdingsCollection,
} from "../records.ts";
import type { Ask } from "../requests.ts";
import { type Secret, secretDigest, secretSchema } from "./destination.ts";

export const storedChannelSchema = z.object({ record: channelRecordSchema, secret: secretSchema.optional() });
/** A channel that this node trusts. It has the secret if this node is a holder. */
export type StoredChannel = z.infer<typeof storedChannelSchema>;

/** So that one hostile member cannot introduce a channel, unless it is the only other one. */
const WITNESSES_NEEDED = 2;
const WITNESSES_ASKED = 8;

export interface ChannelStoreComponents
  extends Pick<AlertsContext, "documents" | "nodes" | "random" | "signatures"> {
  readonly file: SealedFile<StoredChannel>;
  readonly ask: Ask;
}

/** The digest that the user signs. */
export function recordDigest(record: Omit<ChannelRecord, "signature">): string {
  return hash("sha256", canonicalJson({ ...record, signature: "", purpose: "alert channel" }));
}

/** Concurrent changes have the same version, and every node picks the same one. */
function isNewer(record: ChannelRecord, other: ChannelRecord | undefined): boolean {
  if (other === undefined) return true;
  if (record.version !== other.version) return record.version > other.version;
  return recordDigest(record) > recordDigest(other);
}

/** This node's own copy of the channels. The mesh document only carries them, because any member can write there. */
export class ChannelStore {
  readonly #components: ChannelStoreComponents;
  readonly #writes = new SerialQueue();

  constructor(components: ChannelStoreComponents) {
    this.#components = components;
  }

  load(): Promise<void> {
    return this.#components.file.load();
  }

  /** The channels that exist, in order of name. */
  all(): readonly StoredChannel[] {
    return this.#components.file
      .all()
      .map(([, channel]) => channel)
      .filter(({ record }) => record.verb !== "delete")
      .sort((a, b) => (a.record.name < b.record.name ? -1 : 1));
  }

  /** Includes deleted channels. */
  latest(name: string): StoredChannel | undefined {
    // Not `get`, since a channel may be called "constructor".
    return this.#components.file.all().find(([key]) => key === name)?.[1];
  }

  /** @throws MeshError NOT_FOUND */
  get(name: string): StoredChannel {
    const channel = this.all().find(({ record }) => record.name === name);
    if (channel === undefined) throw new MeshError("NOT_FOUND", `Alert channel ${name} not found`);
    return channel;
  }

  /** Stores a record unless this node has a newer one, and keeps the secret that belongs to the winner. */
  store(record: ChannelRecord, secret?: Secret): Promise<void> {
    return this.#writes.run(async () => {
      const current = this.latest(record.name);
      const winner = current === undefined || isNewer(record, current.record) ? record : current.record;
      const kept = [current?.secret, secret].find(
        (each) =>
          winner.verb !== "delete" && each !== undefined && secretDigest(each) === winner.secretDigest,
      );
      if (winner === current?.record && kept === current.secret) return;
      await this.#components.file.set(record.name, { record: winner, secret: kept });
    });
  }

  dropSecret(record: ChannelRecord): Promise<void> {
    return this.#writes.run(async () => {
      if (this.latest(record.name)?.record === record)
        await this.#components.file.set(record.name, { record });
    });
  }

  /** Stores what another node offers. @returns false if this node cannot tell that a user made the record */
  async accept(record: ChannelRecord, secret?: Secret): Promise<boolean> {
    if (isNewer(record, this.latest(record.name)?.record) && !(await this.#isGenuine(record))) return false;
    await this.store(record, secret);
    return true;
  }

  /** Adopts newer records from the mesh document, and then publishes. @returns whether it could verify them all */
  async reconcile(): Promise<boolean> {
    let isComplete = true;
    for (const record of this.#components.documents.mesh.collection(channelsCollection).all()) {
      if (!(await this.accept(record))) isComplete = false;
    }
    await this.publish();
    return isComplete;
  }

  /** Writes the records that the mesh document lacks or has in an older version, and which secrets this node holds. */
  async publish(): Promise<void> {
    const { documents, file } = this.#components;
    const records = documents.mesh.collection(channelsCollection);
    for (const [name, { record }] of file.all()) {
      if (isNewer(record, records.get(name))) await records.put(name, record);
    }
    const holdings = documents.own.collection(holdingsCollection);
    const held = this.all().flatMap(({ record, secret }) =>
      secret === undefined ? [] : record.secretDigest,
    );
    for (const digest of held) await holdings.put(digest, { secretDigest: digest });
    for (const { secretDigest: digest } of holdings.all()) {
      if (!held.includes(digest)) await holdings.delete(digest);
    }
  }

  /**
   * A signature lapses when its user changes their password, or when the node that made it is removed. The node that
   * replaces that one must still be able to send, so it takes the word of members that verified the record in time.
   */
  async #isGenuine(record: ChannelRecord): Promise<boolean> {
    const { ask, nodes, random, signatures } = this.#components;
    const digest = recordDigest(record);
    if (await signatures.current({ verb: record.verb, resource: "alerts" })(record.signature, digest))
      return true;
    const others = nodes.all().filter((node) => node !== nodes.self);
    const alive = others.filter((node) => nodes.isAlive(node));
    const asked = shuffle(random, alive).slice(0, WITNESSES_ASKED);
    const answers = await Promise.all(asked.map((node) => ask(node, "alerts.vouch", { name: record.name })));
    const witnesses = answers.filter((answer) => answer?.digest === digest).length;
    return witnesses > 0 && witnesses >= Math.min(WITNESSES_NEEDED, others.length);
  }
}
