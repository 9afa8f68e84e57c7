import * as z from "zod";
import type { SealedFile } from "../ports.ts";
import { type StoredChannel, storedChannelSchema } from "./channel-store.ts";
import { type Secret, secretSchema } from "./destination.ts";

/**
 * Release ca314f6b knows only signed JSON webhooks. After a rollback it would misread any other, or discard the whole file. So
 * their secrets are stored in a field that it ignores.
 */
export const channelEntrySchema = storedChannelSchema.extend({ webhookSecret: z.optional(secretSchema) });
export type ChannelEntry = z.infer<typeof channelEntrySchema>;

/** Presents the entries of the file as channels. */
export function channelFile(file: SealedFile<ChannelEntry>): SealedFile<StoredChannel> {
  return {
    load: () => file.load(),
    all: () => file.all().map(([name, entry]) => [name, toChannel(entry)]),
    get(name) {
      const entry = file.get(name);
      return entry && toChannel(entry);
    },
    set: (name, channel) => file.set(name, channel && toEntry(channel)),
  };
}

function toChannel({ record, secret, webhookSecret }: ChannelEntry): StoredChannel {
  return { record, secret: secret ?? webhookSecret };
}

function toEntry({ record, secret }: StoredChannel): ChannelEntry {
  return secret === undefined || isKnownToOlderNodes(secret)
    ? { record, secret }
    : { record, webhookSecret: secret };
}

function isKnownToOlderNodes({ destination }: Secret): boolean {
  return (
    destination.kind !== "webhook" ||
    (destination.format === undefined && destination.signingSecret !== undefined)
  );
}
