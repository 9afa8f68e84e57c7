// Release 0.3.0 has a memo for the output guard and a checkpoint for the card. Both are read after an upgrade, and are written
// beside the snapshot in case the node goes back. That release drops the snapshot when it writes, so one that is present is current.
import type { Deadline, Snapshot, StoredSnapshot } from "@pi-controller/device-model/snapshot";
import * as z from "zod";
import { outputsOf } from "../contract/index.ts";
import { LONG_DURATION_MS } from "../engine/past.ts";
import type { RuleSnapshot } from "../engine/snapshot.ts";
import type { PlacedSpec } from "../published.ts";

const phaseSchema = z.object({ phase: z.enum(["idle", "held", "fired"]), last: z.number().optional() });
const pauseSchema = z.object({
  next: z.int().min(1),
  startedAtMs: z.number(),
  wasTimeKnown: z.boolean(),
  devices: z.array(z.string()).optional(),
});

/** Its times are in ms since 1970. */
const checkpointSchema = z.object({
  trigger: phaseSchema.optional(),
  otherTriggers: z.array(z.object({ trigger: phaseSchema.optional() })).optional(),
  wasSkipped: z.literal(true).optional(),
  overridden: z.array(z.string()).optional(),
  wasFalse: z.literal(true).optional(),
  parts: z.array(z.object({ hasHeld: z.boolean().optional(), beganAtMs: z.number().optional() })).optional(),
  isRunning: z.literal(true).optional(),
  rerunOfMs: z.number().min(0).max(Date.UTC(9999, 0)).optional(),
  pendingOff: z.array(z.string()).optional(),
  pause: z.union([pauseSchema, z.literal("unknown")]).optional(),
});
type Checkpoint = z.infer<typeof checkpointSchema>;

const watchSchema = z.object({
  trigger: phaseSchema
    .extend({ mustRestore: z.boolean().optional(), dueMs: z.number().optional() })
    .optional(),
  problem: z.string().optional(),
});

/** Its times are on the writer's monotonic clock. The fields of type unknown are the same in a snapshot. */
const memoSchema = watchSchema.extend({
  revision: z.string(),
  snapshot: z.unknown().optional(),
  checkpoint: checkpointSchema.optional(),
  parts: z.array(z.object({ sinceMs: z.number().optional(), hasHeld: z.boolean().optional() })).optional(),
  otherTriggers: z.array(watchSchema).optional(),
  sequence: z.object({ next: z.int().min(0), dueMs: z.number() }).optional(),
  standing: z.unknown().optional(),
  firing: z.unknown().optional(),
  run: z.unknown().optional(),
});
type Memo = z.infer<typeof memoSchema>;

/** The fields of a stored rule in which 0.2.0 and 0.3.0 keep its state. */
export const checkpointFields = {
  checkpoint: checkpointSchema.optional().catch(undefined),
  pendingOff: checkpointSchema.shape.pendingOff,
};
type CheckpointFields = z.infer<z.ZodObject<typeof checkpointFields>>;

interface Stored {
  readonly spec: PlacedSpec;
  readonly revision: string;
  readonly snapshot?: StoredSnapshot | undefined;
}

type Json<Value> = Value extends Deadline ? number : { [Key in keyof Value]: Json<Value[Key]> };

/** Replaces a stored rule's checkpoint with a snapshot whose clock is the wall clock. */
export function withoutCheckpoint<Rule extends Stored & CheckpointFields>(
  stored: Rule,
): Omit<Rule, keyof CheckpointFields> {
  const { checkpoint, pendingOff, ...rule } = stored;
  if (stored.snapshot !== undefined || (checkpoint ?? pendingOff) === undefined) return rule;
  const { parts = [] } = checkpoint ?? {};
  const wallMs = Math.max(0, ...parts.map(({ beganAtMs = 0 }) => beganAtMs));
  const data = fromCheckpoint({ ...checkpoint, pendingOff }, stored.spec);
  return { ...rule, snapshot: { data, clockOffsetMs: 0, at: { wallMs, bootId: "", uptimeMs: wallMs } } };
}

export function withCheckpoint<Rule extends Stored>(rule: Rule): Rule & CheckpointFields {
  if (rule.snapshot === undefined) return rule;
  const { pendingOff, ...checkpoint } = toCheckpoint(rule.snapshot.data as Json<RuleSnapshot>, rule);
  return { ...rule, checkpoint, pendingOff };
}

/** @returns undefined unless it is from this revision of the rule */
export function fromMemo(left: Snapshot | undefined, { revision, spec }: Stored): Snapshot | undefined {
  const memo = memoSchema.safeParse(left?.data).data;
  if (left === undefined || memo?.revision !== revision) return undefined;
  return { ...left, data: memo.snapshot ?? translateMemo(memo, spec) };
}

export function toMemo(snapshot: RuleSnapshot, rule: Stored): Memo {
  const { firing, parts, progress, run, standing, triggers = [] } = snapshot;
  const [first, ...otherTriggers] = triggers.map(({ current, duration, problem }) => ({
    trigger: current && { ...current, dueMs: duration && duration.sinceMs + duration.forMs },
    problem,
  }));
  const { due, isInterrupted = false, next } = progress ?? {};
  return {
    revision: rule.revision,
    snapshot,
    checkpoint: toCheckpoint(snapshot, { ...rule, snapshot: undefined }),
    parts: parts?.map(({ duration, hasHeld }) => ({ hasHeld, sinceMs: duration?.sinceMs })),
    ...first,
    otherTriggers,
    sequence: isInterrupted || next === undefined ? undefined : due && { next, dueMs: due.atMs },
    standing,
    firing,
    run: run?.phase === "running" ? { ...run, dueMs: run.dueMs ?? 0 } : undefined,
  };
}

function translateMemo(memo: Memo, spec: PlacedSpec): unknown {
  const { checkpoint = {}, firing, otherTriggers = [], parts, run, sequence, standing } = memo;
  const saved = fromCheckpoint(checkpoint, spec);
  const pause = saved.progress;
  const wait = sequence && { next: sequence.next, due: sequence.dueMs, isInterrupted: false };
  const lengthMsOf = (index: number) => saved.parts?.[index]?.duration?.forMs ?? 0;
  return {
    ...saved,
    triggers: [memo, ...otherTriggers].map(({ problem, trigger }, index) => ({
      current: trigger,
      settled: saved.triggers?.[index]?.settled,
      duration: trigger?.dueMs === undefined ? undefined : { sinceMs: trigger.dueMs, forMs: 0 },
      problem,
    })),
    parts: parts?.map(({ hasHeld, sinceMs }, index) => ({
      hasHeld,
      duration: sinceMs === undefined ? undefined : { sinceMs, forMs: lengthMsOf(index) },
    })),
    // Without a pause, the memo does not say when the wait began, so any emergency stop counts as later.
    progress: wait ? { startedAtMs: 0, ...pause, ...wait } : pause,
    standing,
    firing,
    run: run ?? saved.run,
  };
}

function fromCheckpoint(checkpoint: Checkpoint, spec: PlacedSpec): Json<RuleSnapshot> {
  const { isRunning, otherTriggers = [], overridden, parts, pause, rerunOfMs, wasSkipped } = checkpoint;
  const changedAt = new Date(rerunOfMs ?? 0).toISOString();
  const changedBy = rerunOfMs === undefined ? undefined : ({ type: "restart" } as const);
  const run = { run: "unknown", onset: "resumed", phase: "interrupted", stage: 0, changedAt } as const;
  return {
    triggers: [checkpoint, ...otherTriggers].map(({ trigger }) => ({ settled: trigger })),
    held: (overridden ?? wasSkipped) && { wasSkipped, overridden },
    parts: parts?.map(({ beganAtMs, hasHeld }) => ({
      hasHeld,
      duration: beganAtMs === undefined ? undefined : { sinceMs: beganAtMs, forMs: LONG_DURATION_MS },
    })),
    wasFalse: checkpoint.wasFalse,
    progress: pause && fromPause(pause, spec),
    pendingOff: checkpoint.pendingOff,
    run: (isRunning ?? rerunOfMs) === undefined ? undefined : { ...run, changedBy },
  };
}

function fromPause(
  pause: NonNullable<Checkpoint["pause"]>,
  spec: PlacedSpec,
): Json<RuleSnapshot>["progress"] {
  const anywhere = { startedAtMs: Number.MAX_SAFE_INTEGER, paused: outputsOf(spec), isInterrupted: true };
  if (pause === "unknown") return anywhere;
  const { devices: paused = anywhere.paused, next, startedAtMs, wasTimeKnown } = pause;
  return { ...anywhere, startedAtMs, wasTimeKnown, next, paused };
}

/** The rule's stored snapshot, if any, gives the clocks for long durations. */
function toCheckpoint(data: RuleSnapshot | Json<RuleSnapshot>, { snapshot, spec }: Stored): Checkpoint {
  const { held, parts, pendingOff, progress, run, triggers = [], wasFalse } = data;
  const [first, ...others] = triggers.map(({ settled }) => ({ trigger: settled }));
  const hasWallTime = snapshot !== undefined && snapshot.isTimeUnknown !== true;
  const toWallMs = hasWallTime ? snapshot.at.wallMs - snapshot.at.uptimeMs + snapshot.clockOffsetMs : 0;
  const { next, paused: devices, startedAtMs = 0, wasTimeKnown = false } = progress ?? {};
  return {
    ...first,
    otherTriggers: others.length > 0 ? others : undefined,
    ...held,
    wasFalse,
    parts: parts?.map(({ duration, hasHeld }) => {
      const isLong = hasWallTime && duration !== undefined && duration.forMs >= LONG_DURATION_MS;
      return { hasHeld, beganAtMs: isLong ? Math.round(duration.sinceMs + toWallMs) : undefined };
    }),
    isRunning: run && true,
    // Only the lead repeats a run, and only the lead knows who started it.
    rerunOfMs: run?.changedBy && spec.afterRestart === "rerun" ? Date.parse(run.changedAt) : undefined,
    pendingOff,
    pause: devices && (next === undefined ? "unknown" : { next, startedAtMs, wasTimeKnown, devices }),
  };
}
