import {
  channelNameSchema,
  commandWords,
  deviceNameSchema,
  formulaSchema,
  pressSchema,
  textWithFormulasSchema,
} from "@pi-controller/device-model";
import {
  displayNameSchema,
  dnsLabelSchema,
  eventSchema,
  nodeIdSchema,
  timestampSchema,
  withStandardMidnight,
} from "@pi-controller/schema";
import * as z from "zod";
import {
  conditionSchema,
  DAY_SECONDS,
  daysSchema,
  durationOrFormulaSchema,
  hysteresisSchema,
  monthsSchema,
  stateWordSchema,
  thresholdSchema,
  triggerTimeSchema,
  WEEK_SECONDS,
} from "./conditions.ts";
import { mapTriggers, triggersOf } from "./triggers.ts";

export const MAX_ACTIONS = 64;
export const MAX_TRIGGERS = 8;
export const MAX_RULES_PER_NODE = 500;

const MORE_TRIGGERS = "More triggers, each of which also fires the rule";

const durationOrZero = z.number().min(0).max(WEEK_SECONDS);

export const ruleNameSchema = dnsLabelSchema;

const triggerForms = z.discriminatedUnion("type", [
  z.strictObject({
    type: z.literal("change"),
    /** The device whose change fires the rule. */
    device: deviceNameSchema,
    to: stateWordSchema
      .optional()
      .describe("On, off, or one of the device's own words, such as open; by default, any change"),
    forSeconds: durationOrFormulaSchema.optional().describe("How long it has to stay that way"),
    press: pressSchema.optional().describe("For a button, instead of to: a short, long or double press"),
  }),
  z.strictObject({
    type: z.literal("reading"),
    /** The device that is read. */
    device: deviceNameSchema,
    channel: channelNameSchema.optional().describe("By default, the device's first channel"),
    /** Fires when the reading rises above this number or formula. */
    above: thresholdSchema.optional(),
    /** Fires when the reading falls below this number or formula. */
    below: thresholdSchema.optional(),
    hysteresis: hysteresisSchema.default(0).describe("How far it has to go back before it can fire again"),
    forSeconds: durationOrFormulaSchema.optional().describe("How long it has to stay past the threshold"),
  }),
  z.strictObject({
    type: z.literal("event"),
    /** The type of event, such as `cluster.node.added`. */
    event: eventSchema.shape.type,
    node: nodeIdSchema.optional().describe("Only events about this node"),
    job: dnsLabelSchema.optional().describe("Only events about the job with this name"),
  }),
  z.strictObject({
    type: z.literal("time"),
    at: triggerTimeSchema.describe("Such as 07:30, sunrise or sunset-30m"),
    days: daysSchema.optional().describe("By default, every day"),
    timeZone: z.string().max(64).describe("An IANA time zone such as Europe/Berlin"),
    months: monthsSchema.optional().describe("By default, all year"),
    everySeconds: z
      .int()
      .min(60)
      .max(366 * DAY_SECONDS)
      .optional()
      .describe("The interval at which it repeats; by default one day"),
    startDate: z.iso.date().optional().describe("The first day, from which the interval is counted"),
  }),
]);
/** What fires a rule. */
export const triggerSchema = triggerForms.overwrite(withStandardMidnight);
export type Trigger = z.infer<typeof triggerSchema>;
export type TriggerOf<Type extends Trigger["type"]> = Extract<Trigger, { type: Type }>;

const valueSchema = z
  .union(
    [z.enum(commandWords), z.number(), formulaSchema],
    "must be a command such as on or off, a number, or a formula",
  )
  .describe("A command such as on or off, a number, or a formula");
export type Value = z.infer<typeof valueSchema>;

const keepSchema = z.strictObject({ device: deviceNameSchema, value: valueSchema });
export type Keep = z.infer<typeof keepSchema>;

const blockEntrySchema = z.strictObject({
  device: deviceNameSchema,
  value: z
    .union(
      [z.enum(["off", "open", "close", "stop"]), z.number()],
      "must be off or, for a cover, open, close, stop or a position",
    )
    .optional()
    .describe("Where a cover is held: open, close, a position, or stop for where it is"),
});
export type BlockEntry = z.infer<typeof blockEntrySchema>;

const alertSchema = z.strictObject({
  title: textWithFormulasSchema.trim().min(1).max(120).describe("The alert's title"),
  text: textWithFormulasSchema.max(500).optional().describe("The alert's text; {freezer} stands for a value"),
  severity: z.enum(["info", "warning", "critical"]).default("warning").describe("How urgent it is"),
});
export type RuleAlert = z.infer<typeof alertSchema>;

const targetFields = {
  nodes: z
    .array(nodeIdSchema)
    .min(1)
    .max(MAX_ACTIONS)
    .optional()
    .describe("The nodes; the rule's own goes last"),
  all: z.boolean().optional().describe("Instead of nodes: all that are not protected"),
};

/** One thing that a rule does when it fires, or one step of a sequence. */
export const actionSchema = z.discriminatedUnion("type", [
  z.strictObject({
    type: z.literal("set"),
    /** The output to set. */
    device: deviceNameSchema,
    value: valueSchema,
    forSeconds: durationOrFormulaSchema
      .optional()
      .describe("Switch it off again after this time; after off, its earlier state returns"),
    overSeconds: durationOrFormulaSchema
      .optional()
      .describe("Fade a dimmer or servo to the value in this time"),
    wait: z.boolean().optional().describe("The next action waits until that time, or else the fade, is over"),
  }),
  z.strictObject({
    type: z.literal("job"),
    job: dnsLabelSchema.describe("A scheduled job; it may be paused"),
  }),
  z.strictObject({ type: z.literal("alert"), ...alertSchema.shape }),
  z.strictObject({
    type: z.literal("wait"),
    forSeconds: durationOrFormulaSchema.describe("How long to wait before the next action"),
  }),
  z.strictObject({ type: z.literal("restart"), ...targetFields }),
  z.strictObject({ type: z.literal("shutdown"), ...targetFields }),
]);
export type Action = z.infer<typeof actionSchema>;
export type ActionOf<Type extends Action["type"]> = Extract<Action, { type: Type }>;

export type PowerAction = ActionOf<"restart" | "shutdown">;

export const thermostatSchema = z.strictObject({
  sensor: deviceNameSchema.describe("The sensor that it reads"),
  channel: channelNameSchema
    .optional()
    .describe("By default temperature, or else the sensor's first channel"),
  output: deviceNameSchema.describe("The switch of the heater or cooler"),
  mode: z.enum(["heat", "cool"]).default("heat").describe("Whether the output heats or cools"),
  target: z.number().describe("The value to keep, such as 18"),
  hysteresis: z.number().positive().default(1).describe("The width of the band around the target"),
  minOnSeconds: durationOrZero.default(60).describe("The shortest time on"),
  minOffSeconds: durationOrZero.default(60).describe("The shortest time off"),
  overrideSeconds: durationOrZero.default(1_800).describe("How long switching by hand overrides it"),
});
export type ThermostatSpec = z.infer<typeof thermostatSchema>;

const onStaleSchema = z.enum(["off", "on", "keep"]);

/** A rule as users write it. It has either `when` and `actions`, or `while` with `keep`, `block` or `alert`, or `thermostat`. A sequence has only `actions`. */
export const ruleSpecSchema = z.strictObject({
  name: ruleNameSchema.describe("The rule's name"),
  displayName: displayNameSchema.optional().describe("A name for people"),
  kind: z
    .enum(["sequence"])
    .optional()
    .describe("Makes it a device that runs its actions when it is switched on"),
  room: displayNameSchema.optional().describe("The room that a sequence is shown in"),
  confirm: z.boolean().optional().describe("Ask a person before operating a sequence"),
  afterRestart: z
    .enum(["off", "rerun"])
    .optional()
    .describe(
      "Whether a sequence that a power cut has interrupted stays off or starts again. By default it goes on after a short outage",
    ),
  enabled: z.boolean().default(true).describe("Whether it runs"),
  when: triggerSchema.optional().describe("The trigger: a change, reading, event or time"),
  orWhen: z
    .array(triggerSchema)
    .min(1)
    .max(MAX_TRIGGERS - 1)
    .optional()
    .describe(MORE_TRIGGERS),
  if: conditionSchema.optional().describe("The trigger counts only if this condition holds"),
  actions: z
    .array(actionSchema)
    .min(1)
    .max(MAX_ACTIONS)
    .optional()
    .describe("What the trigger sets off, or the steps of a sequence"),
  while: conditionSchema.optional().describe("The condition of a standing rule, instead of a trigger"),
  keep: z
    .array(keepSchema)
    .min(1)
    .max(MAX_ACTIONS)
    .optional()
    .describe("The values that outputs keep while the condition holds"),
  block: z
    .array(
      z.union(
        [deviceNameSchema, blockEntrySchema],
        "must be a device's name or, for a cover, its device and value",
      ),
    )
    .min(1)
    .max(MAX_ACTIONS)
    .optional()
    .describe(
      "Outputs that nobody can switch on, and covers that nobody can move, while the condition holds",
    ),
  reset: z
    .enum(["auto", "manual"])
    .optional()
    .describe("With manual, the block trips its outputs: they stay off until a person resets them"),
  whileUnknown: z
    .enum(["block", "allow"])
    .optional()
    .describe("Whether the block applies while its condition cannot be checked; by default it does"),
  alert: alertSchema.optional().describe("An alarm that is raised while the condition holds"),
  remindEverySeconds: z
    .number()
    .min(60)
    .max(WEEK_SECONDS)
    .optional()
    .describe("Sends the alarm again this often while it lasts"),
  offDelaySeconds: durationOrFormulaSchema
    .optional()
    .describe("How long outputs, blocks and the alarm stay after the condition has ended"),
  thermostat: thermostatSchema.optional().describe("A thermostat, instead of a trigger and actions"),
  onStale: onStaleSchema
    .optional()
    .describe("What its outputs do when its input is lost; by default, it withdraws what it has done"),
  staleAfterSeconds: z
    .number()
    .min(1)
    .max(WEEK_SECONDS)
    .optional()
    .describe("The age at which a sensor's reading is stale; by default three intervals and 10 seconds"),
  node: nodeIdSchema
    .optional()
    .describe(
      "The node that runs a rule without outputs, or the jobs and alerts of one with outputs on several nodes",
    ),
});
export type RuleSpec = z.infer<typeof ruleSpecSchema>;

const [changeTrigger, readingTrigger, eventTrigger, timeTrigger] = triggerSchema.options;

const triggerRequestSchema = z
  .discriminatedUnion("type", [
    changeTrigger,
    readingTrigger,
    eventTrigger,
    timeTrigger.extend({
      timeZone: timeTrigger.shape.timeZone
        .optional()
        .describe(
          "An IANA time zone such as Europe/Berlin; by default the rule's present one, or the mesh's",
        ),
    }),
  ])
  .overwrite(withStandardMidnight);

/** A rule to save. Unlike a stored one, it may leave out its time zone. */
export const ruleRequestSchema = ruleSpecSchema.extend({
  when: triggerRequestSchema.optional().describe("The trigger: a change, reading, event or time"),
  orWhen: z
    .array(triggerRequestSchema)
    .min(1)
    .max(MAX_TRIGGERS - 1)
    .optional()
    .describe(MORE_TRIGGERS),
});
export type RuleRequest = z.infer<typeof ruleRequestSchema>;
export type RuleInput = z.input<typeof ruleRequestSchema>;

const defaultOnStale = onStaleSchema
  .optional()
  .describe("Given for a rule that names no onStale. An onStale with this same value counts as left out");

/** Also takes the `defaultOnStale` of a response, so that a rule can be sent back as it came. */
export const ruleBodySchema = ruleRequestSchema.extend({ defaultOnStale });

/** Removes the `onStale` that a response has filled in, unless the client has changed it. */
export function withoutDefaultOnStale<Body extends z.infer<typeof ruleBodySchema>>(
  body: Body,
): Omit<Body, "defaultOnStale" | "onStale"> & Pick<RuleSpec, "onStale"> {
  const { defaultOnStale: filledIn, onStale, ...others } = body;
  return onStale === undefined || onStale === filledIn ? others : { ...others, onStale };
}

/** Undefined for a rule without a time trigger. All time triggers of a rule share one zone. */
export function timeZoneOfRule(rule: RuleRequest): string | undefined {
  return triggersOf(rule).flatMap((when) => (when.type === "time" ? (when.timeZone ?? []) : []))[0];
}

/** Gives all time triggers this zone or, for undefined, leaves the choice to the node. */
export function ruleInTimeZone(rule: RuleSpec, timeZone: string): RuleSpec;
export function ruleInTimeZone(rule: RuleSpec, timeZone: undefined): RuleRequest;
export function ruleInTimeZone(rule: RuleSpec, timeZone: string | undefined): RuleRequest {
  return mapTriggers(rule, (when) => (when.type === "time" ? { ...when, timeZone } : when));
}

/** Completes the time triggers that name no zone. `fallback` is called only if none of them names one. */
export function ruleWithTimeZone(request: RuleRequest, fallback: () => string): RuleSpec {
  return mapTriggers(
    request,
    (when): Trigger =>
      when.type === "time"
        ? { ...when, timeZone: when.timeZone ?? timeZoneOfRule(request) ?? fallback() }
        : when,
  );
}

export const ruleWarningSchema = z.object({
  /** `never-acts`, `unused-part`, `overruled`, `stays-off`, or `could-block` for a `keep` that anyone can override. Later releases may add more. */
  kind: z.string().max(32),
  text: z.string().max(1_000),
});
export type RuleWarning = z.infer<typeof ruleWarningSchema>;

const pendingChangeSchema = z.object({
  /** `create`, `update`, `disable` or `delete`. Later releases may add more. */
  change: z.string().max(32),
  since: timestampSchema,
  /** The nodes that have not applied it. Each still has the version that it had before, if any. */
  nodes: z.array(
    z.object({
      node: nodeIdSchema,
      name: z.string(),
      state: z.enum(["pending", "failed"]),
      /** Why it has failed. */
      problem: z.string().max(1_000).optional(),
    }),
  ),
});
export type PendingChange = z.infer<typeof pendingChangeSchema>;

/** A rule as it was saved, and how it is doing. */
export const ruleSchema = z.object({
  ...ruleSpecSchema.shape,
  /** Always given. `specOf` tells whether the rule names it. */
  onStale: onStaleSchema.default("off").describe("What its outputs do when its input is lost"),
  defaultOnStale,
  /** Its node or, if it has several, the one that runs its jobs, alerts and alarms. */
  runsOn: nodeIdSchema,
  /** Only for a rule with outputs on several nodes: all of them, beginning with `runsOn`. */
  nodes: z.array(nodeIdSchema).max(MAX_ACTIONS).optional(),
  /** The names of those of its `nodes` that do not answer. If they are only cut off, they keep running their shares. */
  unreachableNodes: z.array(z.string()).optional(),
  /** Its nodes have different versions of it, one has lost it, or its outputs have moved. Saving it again repairs that. */
  needsSaving: z.boolean().optional(),
  /** Set until all its nodes have applied its latest change. The other fields show the rule with that change. */
  pending: pendingChangeSchema.optional(),
  /** The user who last saved or enabled it, and whose rights it has. */
  author: z.string().max(256),
  /** When it was last changed, resumed, or given another author. */
  updatedAt: timestampSchema,
  /** `failing`: it runs, but has a problem. `suspended`: it does not run. `unknown`: its node does not answer. */
  status: z.enum(["active", "disabled", "failing", "suspended", "unknown"]),
  /** Why it is failing or suspended. */
  problem: z.string().max(1_000).nullable(),
  /** The rule's current activity, such as "Heating". */
  activity: z.string().max(300).nullable(),
  /** Null if it is not known to have fired. */
  lastFiredAt: timestampSchema.nullable(),
  /** Set while its alarm is raised, even if its node is down. */
  alarm: z.object({ since: timestampSchema }).optional(),
  /** Why it may not do what its author expects, although it is valid. Left out if there are none. */
  warnings: z.array(ruleWarningSchema).optional(),
  /** The rule as a sentence, in the words of its devices. */
  text: z.string().optional(),
});
export type Rule = z.infer<typeof ruleSchema>;

/** The part of a rule that `rules.create` and `rules.update` accept. */
export function specOf(rule: Rule): RuleSpec {
  return z.object(ruleSpecSchema.shape).parse(withoutDefaultOnStale(rule));
}
