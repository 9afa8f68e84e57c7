import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { SignedCollection } from "@pi-controller/feature/signed-collection";
import { type CallContext, implement } from "@pi-controller/procedures";
import type { manifest } from "@pi-controller/roster/manifest";
import { isTimeZone, Subscriptions } from "@pi-controller/runtime";
import { fieldError, standardTimeZone, TIME_ZONE_FORM, timeZoneSchema } from "@pi-controller/schema";
import * as z from "zod";
import { getTimeZone, setTimeZone, type ZonedItem } from "./contract/index.ts";

const KEY = "mesh";

const signedTimeZoneSchema = z.object({ timeZone: timeZoneSchema, signature: z.string().max(8_192) });
type SignedTimeZone = z.infer<typeof signedTimeZoneSchema>;

export const timeZoneCollection = defineCollection({ name: "time-zone", schema: signedTimeZoneSchema });

export interface TimeZonePorts {
  /** The schedules and time rules that the caller may list. */
  readonly zonedItems: (call: CallContext) => Promise<readonly ZonedItem[]>;
}

/** The mesh's time zone: the one that an admin has signed, or else the one that the mesh was founded with. */
export function timeZoneFeature(
  context: FeatureContext<typeof manifest>,
  { zonedItems }: TimeZonePorts,
): Feature {
  const { events, nodes, trust } = context;
  const records: SignedCollection<SignedTimeZone> = new SignedCollection(context, {
    kind: "time-zone",
    collection: timeZoneCollection,
    whenLapsed: "persists",
    digestOf: ({ timeZone }) => hash("sha256", canonicalJson({ kind: "time zone", timeZone })),
    parse: (record) => record,
    keyOf: () => KEY,
    rightsOf: () => [{ verb: "update", resource: "mesh" }],
    describe: ({ timeZone }) => `Time zone ${timeZone}`,
    removerOf: (record) => (call) => records.discard(record, call),
  });
  const subscriptions = new Subscriptions();
  let signed: string | undefined;
  const current = () => signed ?? trust.view.foundingTimeZone;
  const load = async () => {
    signed = (await records.get(KEY))?.timeZone;
  };

  async function set(typed: string, call: CallContext): Promise<string> {
    const timeZone = standardTimeZone(typed);
    if (!isTimeZone(timeZone)) throw fieldError("Invalid time zone: timeZone", "timeZone", TIME_ZONE_FORM);
    const isChanged = timeZone !== current();
    await records.put({ timeZone }, call);
    await load();
    const data = { timeZone, by: call.requester.userName };
    if (isChanged)
      events.emit("mesh.time-zone.changed", { node: nodes.self, data, correlationId: call.correlationId });
    return timeZone;
  }

  return {
    timeZone: current,
    procedures: [
      implement(getTimeZone, () => ({ timeZone: current() ?? null })),
      implement(setTimeZone, async (input, call) => {
        const items = await zonedItems(call);
        const timeZone = await set(input.timeZone, call);
        return { timeZone, inOtherZones: items.filter((item) => item.timeZone !== timeZone) };
      }),
    ],
    services: [
      {
        name: "current time zone",
        async start() {
          await load();
          subscriptions.add(
            records.observe(({ inEffect }) => {
              signed = inEffect[0]?.timeZone;
            }),
          );
        },
        stop: async () => subscriptions.end(),
      },
      records,
    ],
    signedRecords: [records],
    backupParts: [timeZoneBackupPart(current)],
  };
}

/** It has no `restore`, because a restored mesh is founded with the zone in the backup's header. */
function timeZoneBackupPart(current: () => string | undefined): BackupPart<string> {
  const name = "time-zone";
  return {
    name,
    description: "The mesh's time zone",
    schema: timeZoneSchema,
    save: current,
    compare(timeZone, { calls, context }) {
      const change = `${timeZone}, now ${current() ?? "none"}`;
      const apply = () => calls.call(setTimeZone, { timeZone }, context);
      return { names: [name], differences: timeZone === current() ? [] : [{ name, change, apply }] };
    },
  };
}
