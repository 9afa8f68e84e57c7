import * as z from "zod";
import { type StoredChannel, storedChannelSchema } from "../channels/channel-store.ts";
import { secretSchema } from "../channels/destination.ts";

/** Releases 0.2.0 and 0.3.0 stored the secrets of most webhooks in a field of their own. */
export const anyStoredChannelSchema = storedChannelSchema
  .extend({ webhookSecret: z.optional(secretSchema) })
  .transform(
    ({ secret, webhookSecret, ...entry }): StoredChannel => ({ ...entry, secret: secret ?? webhookSecret }),
  );
