import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { SecretSettings } from "@pi-controller/feature/secret-settings";
import type { StateMap } from "@pi-controller/feature/state";
import type { CallContext } from "@pi-controller/procedures";
import { shuffle } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { deleteChannel } from "../contract/index.ts";
import { decodeChannel } from "../migrations/old-channels.ts";
import type { AlertsContext } from "../ports.ts";
import { CHANNEL_KIND, type ChannelRecord, channelRecordSchema, channelsCollection } from "../records.ts";
import type { Ask } from "../requests.ts";
import { type Secret, secretDigest, secretSchema } from "./destination.ts";

export const storedChannelSchema = z.object({
  record: channelRecordSchema,
  secret: secretSchema.optional(),
  lostSecrets: z.array(secretSchema).optional(),
});
/** A channel that this node trusts. It has the secret if this node is a holder. */
export type StoredChannel = z.infer<typeof storedChannelSchema>;

/** So that one hostile member cannot introduce a channel, unless it is the only other one. */
const WITNESSES_NEEDED = 2;
const WITNESSES_ASKED = 8;

export interface ChannelStoreComponents extends AlertsContext {
  readonly file: StateMap<StoredChannel>;
  readonly ask: Ask;
  /** Saves a lost edit again. */
  readonly restore: (lost: ChannelRecord, call: CallContext) => Promise<void>;
}

/** The digest that the user signs. */
export function recordDigest({
  lineage: _lineage,
  unsigned: _unsigned,
  ...record
}: Omit<ChannelRecord, "signature">): string {
  return hash("sha256", canonicalJson({ ...record, signature: "", purpose: "alert channel" }));
}

/** This node's own copy of the channels. The mesh document only carries them, because any member can write there. */
export class ChannelStore {
  /** Includes deleted channels. */
  readonly settings: SecretSettings<ChannelRecord, Secret>;
  readonly #documents: AlertsContext["documents"];

  constructor(components: ChannelStoreComponents) {
    this.#documents = components.documents;
    const { calls, file } = components;
    const contentOf = (record: ChannelRecord) => {
      const { delaySeconds, displayName, kind, paused, to, topics } = this.decode(record);
      const destination = `secret ${record.secretDigest.slice(0, 8)}`;
      return { kind, displayName: displayName ?? undefined, destination, to, topics, delaySeconds, paused };
    };
    this.settings = new SecretSettings(components, {
      kind: CHANNEL_KIND,
      collection: channelsCollection,
      file,
      digestOf: recordDigest,
      digestOfSecret: secretDigest,
      // Saving an old record unchanged gives it another digest.
      revisedPartOf: contentOf,
      keyOf: ({ name }) => name,
      rightsOf: ({ verb }) => [{ verb, resource: "alerts" }],
      isDeletion: ({ verb }) => verb === "delete",
      isVouchedFor: (record) => isWitnessed(components, record),
      describe: ({ kind, name, verb }) =>
        verb === "delete" ? `Deletion of the alert channel ${name}` : `Alert channel ${name} (${kind})`,
      removerOf: ({ name }) =>
        this.all().some(({ record }) => record.name === name)
          ? (call) => calls.call(deleteChannel, { name }, call)
          : undefined,
      conflicts: {
        contentOf,
        pageOf: () => "alerts",
        restorerOf: (lost) => (lost.verb === "delete" ? undefined : (call) => components.restore(lost, call)),
      },
    });
  }

  /** The channels that exist, in order of name. */
  all(): readonly StoredChannel[] {
    return this.settings
      .all()
      .filter(({ record }) => record.verb !== "delete")
      .sort((a, b) => (a.record.name < b.record.name ? -1 : 1));
  }

  /** See `decodeChannel`. */
  decode(record: ChannelRecord): ChannelRecord {
    return decodeChannel(record, this.#documents.mesh);
  }

  /** @throws MeshError NOT_FOUND */
  get(name: string): StoredChannel {
    const channel = this.all().find(({ record }) => record.name === name);
    if (channel === undefined) throw new MeshError("NOT_FOUND", `Alert channel ${name} not found`);
    return channel;
  }
}

/**
 * A signature lapses when the node that made it is removed. Its replacement must still be able to send, so it trusts
 * members that verified the record in time.
 */
async function isWitnessed(
  { ask, nodes, random }: ChannelStoreComponents,
  record: ChannelRecord,
): Promise<boolean> {
  const digest = recordDigest(record);
  const others = nodes.all().filter((node) => node !== nodes.self);
  const alive = others.filter((node) => nodes.isAlive(node));
  const asked = shuffle(random, alive).slice(0, WITNESSES_ASKED);
  const answers = await Promise.all(asked.map((node) => ask(node, "alerts.vouch", { name: record.name })));
  const witnesses = answers.filter((answer) => answer?.digest === digest).length;
  return witnesses > 0 && witnesses >= Math.min(WITNESSES_NEEDED, others.length);
}
