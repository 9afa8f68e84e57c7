import { procedure } from "@pi-controller/procedures/contract";
import { defineResource, setting } from "@pi-controller/procedures/resource";
import {
  nodeIdSchema,
  TIME_POLICIES,
  TIME_SOURCES,
  type TimePolicy,
  type TimeSource,
  timestampSchema,
} from "@pi-controller/schema";
import * as z from "zod";

const path = "/api/v2/mesh/clock";
const right = { verb: "update", resource: "mesh" } as const;

const timePolicySchema = z.enum(TIME_POLICIES);

const clockViewSchema = z.object({
  time: timestampSchema,
  source: z
    .enum(TIME_SOURCES)
    .nullable()
    .describe("Where the time comes from; null while the node waits for it"),
  isOverdue: z.boolean().describe("Whether the node has waited for more than ten minutes"),
  afterBoot: timePolicySchema,
});
export type ClockView = z.infer<typeof clockViewSchema>;

export const clockPolicy = defineResource({
  ...setting({ verb: "get", resource: "mesh" }, right),
  kind: "clock-policy",
  noun: "clock policy",
  path,
  page: "mesh",
  spec: z.strictObject({
    afterBoot: timePolicySchema.describe(
      "wait: until the time is confirmed; continue: use the node's own clock; auto: wait if the mesh has had a time server lately",
    ),
  }),
  shown: clockViewSchema,
  verbs: ["get", "set", "history", "undo"],
  names: { get: "clock.get", set: "clock.after-boot" },
  details: {
    get: {
      summary: "Show this node's time, and whether it is confirmed",
      right: "authenticated",
      effect: "read",
    },
    set: { summary: "Choose whether nodes wait for the time after a boot" },
  },
});
export const { get: getClock, set: setClockPolicy } = clockPolicy.procedures;

export const confirmClock = procedure({
  name: "clock.confirm",
  summary: "Tell the nodes what time it is",
  description:
    "Each reachable node without a time server uses this time until it boots, or its system clock is set.",
  input: z.strictObject({ time: timestampSchema.describe("The current time") }),
  output: clockViewSchema.extend({ unreached: z.array(z.string()) }),
  returns: "This node's clock, and the names of the nodes that could not be told",
  right,
  changes: "state",
  errors: [],
  http: { method: "POST", path: `${path}/confirmation` },
});

export const confirmNodeClock = procedure({
  name: "clock.confirm-node",
  summary: "Tell one node what time it is",
  input: z.strictObject({ node: nodeIdSchema, time: timestampSchema }),
  output: z.object({}),
  right,
  at: ({ node }) => node,
});

/** Where a node's time comes from, as a sentence for users. */
export const timeSourceTexts: Readonly<Record<TimeSource | "none", string>> = {
  none: "Waiting for the time. Schedules, time rules and timed commands are on hold.",
  "time-server": "Confirmed by a time server.",
  "battery-clock": "Confirmed by a battery clock.",
  node: "Confirmed by another node.",
  person: "Confirmed by an admin.",
  "clock-set": "The system clock has been set since the boot.",
  "first-start": "No time server has confirmed this time, so it may be wrong.",
  "own-clock": "Nothing has confirmed this time since the boot, so it may be wrong.",
};

export const timePolicyTexts: Readonly<Record<TimePolicy, string>> = {
  auto: "Wait if the mesh has had a time server lately",
  wait: "Always wait until the time is confirmed",
  continue: "Continue with the node's own clock",
};
