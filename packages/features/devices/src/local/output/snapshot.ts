// The state that an output's controller leaves for the next peer.
// No migration reaches what the guard holds across an upgrade, so only add optional fields.

import { type Actor, actorSchema, type ReasonSource } from "@pi-controller/device-model";
import { readSnapshot, type Snapshot, type Times } from "@pi-controller/device-model/snapshot";
import * as z from "zod";
import type { Command, Decision, Standing, Thermostat } from "./decision.ts";
import type { Position } from "./position.ts";

/** See `Commands`. */
export interface CommandsSnapshot {
  readonly latest?: Command | undefined;
  readonly pause?: Command | undefined;
  readonly replaced?: readonly Command[] | undefined;
  readonly fallbacks: readonly Command[];
  readonly resumable: readonly Command[];
  readonly rest: Decision;
}

export interface IntentSnapshot {
  readonly commands: CommandsSnapshot;
  /** `isExpired`: the demand has run into the maximum on-time. */
  readonly standing: readonly (Standing & { readonly isExpired: boolean })[];
  readonly thermostat?: Thermostat | undefined;
  /** The rules that demand a fallback, even if a command has replaced it. */
  readonly fallingBack: readonly string[];
}

/** Times that end in `Ms` are on the process's monotonic clock, except for `givenAtMs`. */
export interface OutputSnapshot extends IntentSnapshot {
  readonly position: Position;
  readonly switchedMs: number;
  readonly offSinceMs: number;
  /** See `usedBeforePause`. */
  readonly usedMs?: number | undefined;
  /** See `RemoteSwitch.ownLimitMs`. */
  readonly ownLimitMs?: number | undefined;
}

/** An "off" for a time. */
export interface Pause {
  readonly by: Actor;
  readonly untilMs: number;
}

/** The part of the snapshot that is worth a write to the card when it changes, and so survives a power cut. */
export interface SavedPosition extends Position {
  readonly pause?: Pause | undefined;
}

const positionSchema = (instant: Times["instant"]) =>
  z.object({
    value: z.number().nullable(),
    lastLevel: z.number().optional(),
    fadeLevel: z.number().optional(),
    onSinceMs: instant,
    changedBy: actorSchema.optional(),
    changedAt: z.string().optional(),
  });

// JSON turns an infinite number into null, which `catch` undoes.
const commandSchema = ({ instant }: Times): z.ZodType<Command> =>
  z.object({
    value: z.number(),
    by: actorSchema,
    givenAtMs: z.number(),
    forMs: z.number().catch(Infinity),
    canResume: z.boolean(),
    isShared: z.boolean().optional(),
    waitsFor: z.array(z.string()).optional(),
    problem: z.string().optional(),
    fade: z
      .object({
        from: z.number(),
        to: z.number(),
        startMs: instant,
        lengthMs: z.number(),
        steps: z.number(),
      })
      .optional(),
    restores: positionSchema(instant).optional(),
    isApplied: z.boolean(),
    isResumed: z.boolean().optional(),
    sinceMs: instant,
  });

/** Once a restored command has reached the pin, the output's position has all that the next peer needs of it. */
const settled = (command: Command): Command =>
  command.isApplied ? { ...command, restores: undefined } : command;

const snapshotSchema = ({ instant }: Times, command: z.ZodType<Command>): z.ZodType<OutputSnapshot> =>
  z.object({
    position: positionSchema(instant),
    switchedMs: instant.catch(-Infinity),
    offSinceMs: instant.catch(-Infinity),
    usedMs: z.number().optional(),
    ownLimitMs: z.number().catch(Infinity).optional(),
    commands: z.object({
      latest: command.optional(),
      pause: command.optional(),
      replaced: z.array(command).optional(),
      fallbacks: z.array(command),
      resumable: z.array(command),
      rest: z.object({
        value: z.number().nullable(),
        by: actorSchema,
        source: z.custom<ReasonSource>((source) => typeof source === "string"),
        text: z.string(),
      }),
    }),
    standing: z.array(z.object({ rule: z.string(), value: z.number(), isExpired: z.boolean() })),
    thermostat: z
      .object({
        type: z.literal("thermostat"),
        rule: z.string(),
        device: z.string().optional(),
        value: z.enum(["on", "off", "keep"]),
        level: z.number().optional(),
        problem: z.string().optional(),
        minOnSeconds: z.number(),
        minOffSeconds: z.number(),
        overrideSeconds: z.number().catch(Infinity),
      })
      .optional(),
    fallingBack: z.array(z.string()),
  });

/** @returns undefined if it is unreadable */
export function readOutput(snapshot: Snapshot): OutputSnapshot | undefined {
  return readSnapshot(snapshot, (times) => snapshotSchema(times, commandSchema(times).transform(settled)));
}

/** @returns undefined if it is unreadable */
export function readSavedPosition(snapshot: Snapshot): SavedPosition | undefined {
  return readSnapshot(snapshot, ({ instant }) =>
    positionSchema(instant).extend({
      timedUntilMs: instant.optional(),
      pause: z.object({ by: actorSchema, untilMs: instant }).optional(),
    }),
  );
}

export function pauseOf({ pause }: Pick<CommandsSnapshot, "pause">): Pause | undefined {
  return pause && { by: pause.by, untilMs: pause.sinceMs + pause.forMs };
}
