import type { Feature, FeatureContext } from "@pi-controller/feature";
import { ResourceStore, withResources } from "@pi-controller/feature/resources";
import { type CallContext, implement } from "@pi-controller/procedures";
import type { manifest } from "@pi-controller/roster/manifest";
import type { TimePolicy } from "@pi-controller/schema";
import { clockProblems } from "./clock-problems.ts";
import { type ClockView, clockPolicy, confirmClock, confirmNodeClock } from "./contract/index.ts";
import { formerClockPolicy } from "./migrations/clock-policy.ts";

/** The port for the confirmation of this node's time. */
export interface OwnTime {
  status(): Pick<ClockView, "isOverdue" | "source">;
  /** @param timeMs Unix time @throws MeshError INVALID_ARGUMENT if it cannot be the current time */
  confirm(timeMs: number): Promise<void>;
}

export interface ClockFeature extends Feature {
  /** Whether nodes wait for the time after a boot. */
  readonly policy: () => TimePolicy;
}

/** Lets users see whether the time is confirmed, confirm it, and choose whether nodes wait for that. */
export function clockFeature(context: FeatureContext<typeof manifest>, ownTime: OwnTime): ClockFeature {
  const { calls, clock, nodes, now, trust } = context;
  const store = new ResourceStore(context, clockPolicy, {
    showSetting: () => view(),
    describe: ({ afterBoot }) => `Time after a boot: ${afterBoot}`,
    // Waiting keeps rules from switching at the wrong time.
    isCautious: (spec) => spec?.afterBoot === "wait",
    backup: { description: "Whether nodes wait for the time after a boot" },
    formerly: formerClockPolicy,
  });
  const policy = (): TimePolicy => store.find()?.spec.afterBoot ?? "auto";
  const view = (): ClockView => ({
    ...ownTime.status(),
    time: new Date(now()).toISOString(),
    afterBoot: policy(),
  });

  /** @returns the names of the nodes that could not be told */
  async function tellOthers(time: string, call: CallContext): Promise<string[]> {
    const others = nodes.all().filter((node) => node !== nodes.self);
    const alive = others.filter((node) => nodes.isAlive(node));
    const results = await Promise.allSettled(
      alive.map((node) => calls.call(confirmNodeClock, { node, time }, call)),
    );
    const told = new Set(alive.filter((_, index) => results[index]?.status === "fulfilled"));
    return others.filter((node) => !told.has(node)).map((node) => nodes.nameOf(node));
  }

  return withResources([store], {
    policy,
    procedures: [
      implement(confirmClock, async ({ time }, call) => {
        const receivedMs = clock.monotonic();
        // The others first, while they still share this node's time: they check the caller's credentials against it.
        const unreached = await tellOthers(time, call);
        await ownTime.confirm(Date.parse(time) + clock.monotonic() - receivedMs);
        return { ...view(), unreached };
      }),
      implement(confirmNodeClock, async ({ time }) => {
        await ownTime.confirm(Date.parse(time));
        return {};
      }),
    ],
    problems: { current: () => clockProblems(nodes, { ...trust.clock.status(), ...ownTime.status() }) },
  });
}
