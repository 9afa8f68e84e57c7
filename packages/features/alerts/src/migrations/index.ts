import type { MigrationContext } from "@pi-controller/feature/migration";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import * as z from "zod";
import type { Topic } from "../contract/index.ts";
import type { manifest } from "../manifest.ts";

const TOPICS_BY_PREFIX: readonly (readonly [string, Topic])[] = [
  ["voltage", "voltage"],
  ["temperature", "temperature"],
  ["disk", "disks"],
  ["storage", "disks"],
  ["device ", "sensors"],
  ["unreliable ", "sensors"],
  ["stuck ", "sensors"],
  ["trip ", "stops"],
  ["unknown block ", "rules"],
  ["app backup ", "backups"],
  ["app ", "jobs"],
];

/** Releases 0.2.0 and 0.3.0 stored the secrets of most webhooks in a field of their own. */
const channelSchema = z
  .looseObject({})
  .transform(({ secret, webhookSecret, ...entry }) => ({ ...entry, secret: secret ?? webhookSecret }));

/** Release ca314f6b had neither alarms nor refused alerts. Up to 0.3.0, only the key of a reported problem was stored. */
const queueSchema = z
  .looseObject({
    journals: z.record(z.string(), z.looseObject({ refused: z.unknown().default([]) })),
    reported: z.record(z.string(), z.array(z.string())),
    descriptions: z.looseObject({}).default({}),
    alarms: z.unknown().default([]),
  })
  .transform((queue) => {
    const guessed = Object.values(queue.reported).flatMap((keys) =>
      keys.map((key) => [key, describeKey(key)]),
    );
    return { ...queue, descriptions: { ...Object.fromEntries(guessed), ...queue.descriptions } };
  });

export async function migrate({ state }: MigrationContext<typeof manifest>): Promise<void> {
  await rewrite(state.open("channels", stateMap(z.unknown())), channelSchema);
  await rewrite(state.open("queue", stateMap(z.unknown())), queueSchema);
}

/** An entry that the schema rejects stays as it is. */
async function rewrite(file: StateMap<unknown>, schema: z.ZodType): Promise<void> {
  await file.load();
  const entries = file.all().map(([key, entry]) => [key, schema.safeParse(entry).data ?? entry] as const);
  if (entries.length > 0) await file.replace(entries, { mustReachDisk: true });
}

function describeKey(key: string): { readonly title: string; readonly topic: Topic } {
  const [, topic = "nodes"] = TOPICS_BY_PREFIX.find(([prefix]) => key.startsWith(prefix)) ?? [];
  return { title: `the problem "${key}"`, topic };
}
