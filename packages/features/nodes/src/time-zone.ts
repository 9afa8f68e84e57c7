import { defineCollection } from "@pi-controller/document";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import type { Problem } from "@pi-controller/feature/problems";
import { type CallContext, endDryRun, implement, withDryRun } from "@pi-controller/procedures";
import type { manifest } from "@pi-controller/roster/manifest";
import { isTimeZone, type Unsubscribe } from "@pi-controller/runtime";
import { fieldError, standardTimeZone, TIME_ZONE_FORM, timeZoneSchema } from "@pi-controller/schema";
import * as z from "zod";
import { getTimeZone, setTimeZone, type ZonedItem } from "./contract/index.ts";
import { meshSetting } from "./mesh-setting.ts";

const signedTimeZoneSchema = z.object({ timeZone: timeZoneSchema, signature: z.string().max(8_192) });

export const timeZoneCollection = defineCollection({
  name: "time-zone",
  backup: { part: "time-zone" },
  schema: signedTimeZoneSchema,
});

const NO_TIME_ZONE: Problem = {
  key: "time zone",
  severity: "info",
  title: "No time zone",
  text: "Alerts and CSV files have their times in UTC.",
  remedy: "Set it under Mesh settings, or with: pictl mesh time-zone set ZONE",
  page: "mesh",
  manual: "guides/time",
  right: { verb: "update", resource: "mesh" },
  isMeshWide: true,
};

export interface TimeZonePorts {
  /** The schedules and time rules that the caller may list. */
  readonly zonedItems: (call: CallContext) => Promise<readonly ZonedItem[]>;
  readonly features: () => readonly Pick<Feature, "followTimeZone">[];
}

export interface TimeZoneFeature extends Feature {
  /** An IANA name; undefined if the mesh has none. */
  readonly current: () => string | undefined;
  /** Calls back when it has changed, or has been loaded. */
  readonly observe: (listener: () => void) => Unsubscribe;
}

/** The mesh's time zone: the one that an admin has signed, or else the one that the mesh was founded with. */
export function timeZoneFeature(
  context: FeatureContext<typeof manifest>,
  { features, zonedItems }: TimeZonePorts,
): TimeZoneFeature {
  const { calls, events, nodes, trust } = context;
  const setting = meshSetting(context, {
    collection: timeZoneCollection,
    noun: "time zone",
    describe: ({ timeZone }) => `Time zone ${timeZone}`,
    restore: ({ timeZone }, call) => calls.call(setTimeZone, { timeZone }, call),
  });
  const current = () => setting.current()?.timeZone ?? trust.view.foundingTimeZone;

  async function set(typed: string, call: CallContext): Promise<string> {
    const timeZone = standardTimeZone(typed);
    if (!isTimeZone(timeZone)) throw fieldError("Invalid time zone: timeZone", "timeZone", TIME_ZONE_FORM);
    endDryRun(call);
    const isChanged = timeZone !== current();
    await setting.set({ timeZone }, call);
    const data = { timeZone, by: call.requester.userName };
    if (isChanged)
      events.emit("mesh.time-zone.changed", { node: nodes.self, data, correlationId: call.correlationId });
    return timeZone;
  }

  return {
    current,
    observe: setting.observe,
    procedures: [
      implement(getTimeZone, (_, call) => {
        setting.tellRevision(call);
        return { timeZone: current() ?? null };
      }),
      withDryRun(
        implement(setTimeZone, async (input, call) => {
          const timeZone = await set(input.timeZone, call);
          // The schedules that follow the zone have revisions of their own.
          const { ifMatch: _ifMatch, tell: _tell, ...follower } = call;
          for (const feature of features()) await feature.followTimeZone?.(timeZone, follower);
          const items = await zonedItems(call);
          return { timeZone, inOtherZones: items.filter((item) => item.timeZone !== timeZone) };
        }),
      ),
    ],
    problems: { current: () => (current() === undefined ? [NO_TIME_ZONE] : []) },
    services: setting.services,
    signedRecords: [setting.records],
    conflicts: () => setting.records.conflicts(),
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
