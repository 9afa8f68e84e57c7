import type { ImportContext, MigrationContext } from "@pi-controller/feature/migration";
import { splitOldFile } from "@pi-controller/feature/secrets/migrations";
import { stateMap } from "@pi-controller/feature/state";
import * as z from "zod";
import type { Topic } from "../contract/index.ts";
import type { manifest } from "../manifest.ts";
import { formerChannels } from "./old-channels.ts";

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

const entrySchema = z.object({ record: z.object({ id: z.string(), name: z.string() }) });

export async function migrate(
  context: Pick<ImportContext, "ownEdits"> & MigrationContext<typeof manifest>,
): Promise<void> {
  const channels = context.state.open("destinations", stateMap(z.unknown()));
  const queue = context.state.open("queue", stateMap(z.unknown()));
  await Promise.all([channels.load(), queue.load()]);
  const records = channels.values().flatMap((entry) => entrySchema.safeParse(entry).data?.record ?? []);
  await splitOldFile(context, channels, { kind: "alert-channels", formerly: formerChannels() });
  // A channel had a ULID, and its name is its id now.
  const byName = (byId: object) =>
    Object.fromEntries(
      Object.entries(byId).map(([id, value]) => [records.find((each) => each.id === id)?.name ?? id, value]),
    );
  const entries = queue.all().map(([key, entry]) => {
    const { data } = queueSchema.safeParse(entry);
    return [
      key,
      data ? { ...data, journals: byName(data.journals), reported: byName(data.reported) } : entry,
    ] as const;
  });
  if (entries.length > 0) await queue.replace(entries, { mustReachDisk: true });
}

function describeKey(key: string): { readonly title: string; readonly topic: Topic } {
  const [, topic = "nodes"] = TOPICS_BY_PREFIX.find(([prefix]) => key.startsWith(prefix)) ?? [];
  return { title: `the problem "${key}"`, topic };
}
