import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";
import { ResourceStore, withResources } from "@pi-controller/feature/resources";
import { type CallContext, implement, withDryRun } from "@pi-controller/procedures";
import type { manifest } from "@pi-controller/roster/manifest";
import { isTimeZone, type Unsubscribe } from "@pi-controller/runtime";
import { fieldError, standardTimeZone, TIME_ZONE_FORM } from "@pi-controller/schema";
import { meshTimeZone, setTimeZone, type ZonedItem } from "./contract/index.ts";
import { formerTimeZone } from "./migrations/time-zone.ts";
import { asStep } from "./naming.ts";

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
  /** Calls back when it may have changed, or has been loaded. */
  readonly observe: (listener: () => void) => Unsubscribe;
}

/** The mesh's time zone: the one that an admin has signed, or else the one that the mesh was founded with. */
export function timeZoneFeature(
  context: FeatureContext<typeof manifest>,
  { features, zonedItems }: TimeZonePorts,
): TimeZoneFeature {
  const { events, nodes, trust } = context;
  const current = (): string | undefined => store.find()?.spec.timeZone ?? trust.view.foundingTimeZone;
  const store = new ResourceStore(context, meshTimeZone, {
    check(typed) {
      const timeZone = standardTimeZone(typed.timeZone);
      if (isTimeZone(timeZone)) return { timeZone };
      throw fieldError("Invalid time zone: timeZone", "timeZone", TIME_ZONE_FORM);
    },
    showSetting: () => ({ timeZone: current() ?? null }),
    fallback() {
      const timeZone = trust.view.foundingTimeZone;
      return timeZone === undefined ? undefined : { timeZone };
    },
    describe: ({ timeZone }) => `Time zone ${timeZone}`,
    async afterEdit({ before }, call) {
      const timeZone = current() ?? "UTC";
      const data = { timeZone, by: call.requester.userName };
      if (current() !== (before?.timeZone ?? trust.view.foundingTimeZone))
        events.emit("mesh.time-zone.changed", { node: nodes.self, data, correlationId: call.correlationId });
      await moveSchedules(timeZone, call);
    },
    formerly: formerTimeZone,
  });

  async function moveSchedules(to: string, call: CallContext): Promise<void> {
    for (const feature of features()) await feature.followTimeZone?.(to, asStep(call));
  }

  const set = implement(setTimeZone, async (spec, call) => {
    const revision = store.revisionOf();
    await store.save(spec, call);
    const { timeZone } = store.require().spec;
    // Other admins move their schedules by setting the same zone again.
    if (store.revisionOf() === revision) await moveSchedules(timeZone, call);
    const items = await zonedItems(call);
    return { timeZone, inOtherZones: items.filter((item) => item.timeZone !== timeZone) };
  });

  return withResources([store], {
    current,
    observe: (listener: () => void) => store.observe(listener),
    procedures: [withDryRun(set)],
    problems: { current: () => (current() === undefined ? [NO_TIME_ZONE] : []) },
  });
}
