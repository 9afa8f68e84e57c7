import { defineCollection } from "@pi-controller/document";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { type CallContext, implement } from "@pi-controller/procedures";
import type { manifest } from "@pi-controller/roster/manifest";
import type { TimePolicy } from "@pi-controller/schema";
import * as z from "zod";
import { clockProblems } from "./clock-problems.ts";
import {
  type ClockView,
  confirmClock,
  confirmNodeClock,
  getClock,
  setClockPolicy,
  timePolicySchema,
} from "./contract/index.ts";
import { meshSetting } from "./mesh-setting.ts";

const policyCollection = defineCollection({
  name: "clock-policy",
  backup: { part: "clock-policy" },
  schema: z.object({ afterBoot: timePolicySchema, signature: z.string().max(8_192) }),
});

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
  const setting = meshSetting(context, {
    collection: policyCollection,
    noun: "clock policy",
    describe: ({ afterBoot }) => `Time after a boot: ${afterBoot}`,
    // Waiting keeps rules from switching at the wrong time.
    isCautious: (record) => record?.afterBoot === "wait",
    restore: ({ afterBoot }, call) => calls.call(setClockPolicy, { afterBoot }, call),
  });
  const chosen = () => setting.current()?.afterBoot;
  const policy = (): TimePolicy => chosen() ?? "auto";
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

  return {
    policy,
    procedures: [
      implement(getClock, (_, call) => {
        setting.tellRevision(call);
        return view();
      }),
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
      implement(setClockPolicy, async (input, call) => {
        await setting.set(input, call);
        return view();
      }),
    ],
    problems: { current: () => clockProblems(nodes, { ...trust.clock.status(), ...ownTime.status() }) },
    services: setting.services,
    signedRecords: [setting.records],
    conflicts: () => setting.records.conflicts(),
    backupParts: [policyBackupPart(chosen)],
  };
}

function policyBackupPart(chosen: () => TimePolicy | undefined): BackupPart<TimePolicy> {
  const name = "clock-policy";
  return {
    name,
    description: "Whether nodes wait for the time after a boot",
    schema: timePolicySchema,
    save: chosen,
    compare(afterBoot, { calls, context }) {
      const change = `${afterBoot}, now ${chosen() ?? "auto"}`;
      const apply = () => calls.call(setClockPolicy, { afterBoot }, context);
      return { names: [name], differences: afterBoot === chosen() ? [] : [{ name, change, apply }] };
    },
  };
}
