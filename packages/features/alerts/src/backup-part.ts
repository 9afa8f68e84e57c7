import {
  type BackupPart,
  type Difference,
  describeChanges,
  type PartRestoreRequest,
} from "@pi-controller/feature/backup";
import { heldAsJson, type PartSecrets } from "@pi-controller/feature/escrow";
import { displayNameSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import type { ChannelStore, StoredChannel } from "./channels/channel-store.ts";
import {
  channelKindSchema,
  channelNameSchema,
  channelOptionsSchema,
  createChannel,
  destinationFieldsSchema,
  updateChannel,
} from "./contract/index.ts";
import { decodeSavedChannel } from "./migrations/old-channels.ts";
import type { LazyAlerting } from "./procedures.ts";

const savedChannelSchema = z.object({
  name: channelNameSchema,
  kind: channelKindSchema,
  displayName: displayNameSchema.optional(),
  ...channelOptionsSchema.shape,
  /** Left out if the node that made the backup was not a holder. The escrow has it either way. */
  destination: destinationFieldsSchema.optional(),
  secretDigest: sha256Schema.optional(),
});
type SavedChannel = z.infer<typeof savedChannelSchema>;

/** There is no `restore`: a channel needs the signature of a user who is logged in, and a trial restore must send nothing. */
export function alertsBackupPart(
  alerting: LazyAlerting,
  observe: PartSecrets<unknown>["observe"],
): BackupPart<{ channels: SavedChannel[] }> {
  const current = async () => {
    const store = (await alerting.loadIfUsed())?.store;
    return store?.all().map((channel) => toSaved(channel, store)) ?? [];
  };
  return {
    name: "alerts",
    description: "Alert channels",
    schema: z.object({ channels: z.array(z.preprocess(decodeSavedChannel, savedChannelSchema)) }),
    secrets: {
      observe,
      held: async () => heldAsJson((await alerting.loadIfUsed())?.store.all() ?? []),
      neededBy: ({ channels }) => channels.flatMap(({ secretDigest }) => secretDigest ?? []),
      namesIn: ({ channels }) =>
        channels.flatMap(({ name, secretDigest }) => (secretDigest ? `the alert channel ${name}` : [])),
    },

    async save() {
      const channels = await current();
      return channels.length === 0 ? undefined : { channels };
    },

    summarize: ({ channels }, name) => channels.find((each) => each.name === name)?.kind,

    async compare({ channels }, request) {
      const { savedDestination } = await import("./channels/saved-destination.ts");
      const existing = new Map((await current()).map((channel) => [channel.name, channel]));
      return {
        names: channels.map(({ name }) => name),
        differences: channels.flatMap((saved) => {
          const destination = savedDestination(saved, request.secrets) ?? saved.destination;
          return differenceOf({ ...saved, destination }, existing.get(saved.name), request) ?? [];
        }),
      };
    },
  };
}

function toSaved({ record, secret }: StoredChannel, store: ChannelStore): SavedChannel {
  const { delaySeconds, displayName, kind, name, paused, secretDigest, topics } = store.decode(record);
  const saved = {
    name,
    kind,
    secretDigest,
    topics,
    delaySeconds,
    paused,
    ...(displayName && { displayName }),
  };
  if (secret === undefined) return saved;
  const { kind: _, ...destination } = secret.destination;
  return { ...saved, destination };
}

function optionsOf({ delaySeconds, displayName, paused, topics }: SavedChannel) {
  return { topics, delaySeconds, paused, ...(displayName && { displayName }) };
}

function differenceOf(
  saved: SavedChannel,
  existing: SavedChannel | undefined,
  { calls, context }: PartRestoreRequest,
): Difference | undefined {
  const { destination, kind, name } = saved;
  const options = optionsOf(saved);
  // A webhook that was saved without a format must not get one from its URL.
  const restored = { ...(kind === "webhook" && { format: "json" as const }), ...destination };
  if (existing === undefined) {
    const change = `Create the ${kind} channel`;
    if (destination === undefined) {
      return {
        name,
        change,
        problem: "The backup does not contain this channel's secret. Add the channel again",
      };
    }
    return {
      name,
      change,
      apply: () => calls.call(createChannel, { name, kind, ...options, ...restored }, context),
    };
  }
  if (existing.kind !== kind) {
    return {
      name,
      change: `kind: ${kind}, now ${existing.kind}`,
      problem: "Delete the existing channel first",
    };
  }
  // The description must not quote a destination.
  const hasMoved = destination && existing.destination && describeChanges(existing.destination, destination);
  const changes = [describeChanges(optionsOf(existing), options), hasMoved && "different destination"].filter(
    Boolean,
  );
  if (changes.length === 0) return undefined;
  const input = { name, ...options, ...(hasMoved ? restored : {}) };
  return { name, change: changes.join("; "), apply: () => calls.call(updateChannel, input, context) };
}
