// Release 0.3.0 kept a running rule's state in a checkpoint, and 0.4.0 wrote one beside each snapshot. A snapshot that is present is current.
import type { Deadline, StoredSnapshot } from "@pi-controller/device-model/snapshot";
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

/** The fields of a stored rule in which 0.2.0 and 0.3.0 keep its state. */
export const checkpointFields = {
  checkpoint: checkpointSchema.optional().catch(undefined),
  pendingOff: checkpointSchema.shape.pendingOff,
};
type CheckpointFields = z.infer<z.ZodObject<typeof checkpointFields>>;

interface Stored {
  readonly spec: PlacedSpec;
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
