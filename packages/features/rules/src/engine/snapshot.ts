// Everything that a running rule passes on to the next peer. That may be another release, so only add optional fields.
import { actorSchema, deviceStateSchema } from "@pi-controller/device-model";
import type { Times } from "@pi-controller/device-model/snapshot";
import * as z from "zod";

const phaseSchema = z.object({ phase: z.enum(["idle", "held", "fired"]), last: z.number().optional() });

const durationSchema = ({ instant }: Times) => z.object({ sinceMs: instant, forMs: z.number() });

const triggerSchema = (times: Times) =>
  z.object({
    /** `mustRestore`: an earlier restart has reset the rule's outputs, and it has not set them again yet. */
    current: phaseSchema.extend({ mustRestore: z.boolean().optional() }).optional(),
    /** The state that the rule has acted on. Absent if the device was unknown, or says nothing about the time after a boot. */
    settled: phaseSchema.optional(),
    duration: durationSchema(times).optional(),
    /** Why its input is lost. */
    problem: z.string().optional(),
  });

const partSchema = (times: Times) =>
  z.object({
    /** Whether its hysteresis applies. */
    hasHeld: z.boolean().optional(),
    duration: durationSchema(times).optional(),
  });

const standingSchema = ({ deadline, instant }: Times) =>
  z.object({
    phase: z.enum(["idle", "holding", "delayed", "stale"]),
    /** When it began to wait for its first readings, if it still does. */
    waitingSinceMs: instant.optional(),
    /** The end of its off delay. */
    dueMs: deadline.optional(),
    demands: z.array(z.tuple([z.string(), z.union([z.number(), z.enum(["on", "off", "open", "close"])])])),
  });

const effectSchema = ({ deadline }: Times) =>
  z.object({
    device: z.string(),
    value: z.union([z.number(), z.string()]),
    until: deadline.optional(),
    /** Set while a limit or somebody else's command has brought `until` forward: the end that the run itself has given. */
    cutShort: z.object({ ownEnd: deadline.optional() }).optional(),
    fadesUntil: deadline.optional(),
  });

const progressSchema = (times: Times) =>
  z.object({
    /** When the latest actions ran, in ms since 1970. An emergency stop since then ends the run, however many restarts follow. */
    startedAtMs: z.number(),
    /** Whether the clock was confirmed then. */
    wasTimeKnown: z.boolean().optional(),
    /** The index of the action after the current wait. Absent after the last action, and if the rule was too busy to save it. */
    next: z.int().min(1).optional(),
    /** The end of that wait. Absent if an outage of unknown length has come between. */
    due: times.deadline.optional(),
    /** The devices that are still to be set back, as in "off, wait, on". */
    paused: z.array(z.string()).optional(),
    /** The commands so far that still apply. Absent if the run cannot be resumed once its outputs have gone safe. */
    effects: z.array(effectSchema(times)).optional(),
    /** Its outputs have gone safe already. */
    isInterrupted: z.boolean().optional(),
  });

const runSchema = ({ deadline }: Times) =>
  deviceStateSchema.shape.sequence.unwrap().extend({
    changedBy: actorSchema.optional(),
    changedAt: z.string(),
    /** When the timed actions and fades so far are over. */
    dueMs: deadline.optional(),
  });

export const ruleSnapshotSchema = (times: Times) =>
  z.object({
    /** Its triggers that watch a device. */
    triggers: z.array(triggerSchema(times)).optional(),
    /** Set if its last trigger has not led to its actions. */
    firing: z.enum(["deferred", "skipped"]).optional(),
    /** Set while a trigger holds that has fired: whether its `if` refused, and the outputs that were set otherwise since. */
    held: z
      .object({ wasSkipped: z.literal(true).optional(), overridden: z.array(z.string()).optional() })
      .optional(),
    /** The parts of its condition, outer ones first. */
    parts: z.array(partSchema(times)).optional(),
    standing: standingSchema(times).optional(),
    /** The outputs that are owed an off delay, and its end if it has begun. */
    offDelay: z.object({ outputs: z.array(z.string()), due: times.deadline.optional() }).optional(),
    /** The condition of a standing rule with covers was false. */
    wasFalse: z.literal(true).optional(),
    /** Its block was checked, and did not apply. */
    wasClear: z.literal(true).optional(),
    progress: progressSchema(times).optional(),
    /** The outputs that go off unless its actions carry on. */
    pendingOff: z.array(z.string()).optional(),
    /** The unfinished run of a sequence device. */
    run: runSchema(times).optional(),
    /** The recent values in its averages and the like, by formula. Only the card has room for them. */
    averages: z.record(z.string(), z.object({ basis: z.string(), windows: z.array(z.unknown()) })).optional(),
  });

type Read<Schema extends (times: Times) => z.ZodType> = z.infer<ReturnType<Schema>>;

export type RuleSnapshot = Read<typeof ruleSnapshotSchema>;
export type TriggerSnapshot = Read<typeof triggerSchema>;
/** A `forSeconds` that is being counted, or is over. */
export type Duration = Read<typeof durationSchema>;
/** How far a run of actions has come. */
export type Progress = Read<typeof progressSchema>;
export type Effect = Read<typeof effectSchema>;
export type Run = Read<typeof runSchema>;

/** An empty list is left out of a snapshot, so that a rule with nothing to remember writes nothing. */
export function listOrNone(items: Iterable<string>): string[] | undefined {
  const list = [...new Set(items)];
  return list.length > 0 ? list : undefined;
}
