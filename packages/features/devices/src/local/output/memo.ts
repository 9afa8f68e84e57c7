// What an output's controller leaves with the guard, so that the next peer can carry on without changing the output.
// That peer may be a later or an earlier release, so only add optional fields.
import { actorSchema, type Memo, type ReasonSource } from "@pi-controller/device-model";
import * as z from "zod";
import type { Command, Decision, Standing, Thermostat } from "./decision.ts";
import type { Position } from "./position.ts";

/** See `Commands`. */
export interface CommandsMemo {
  readonly latest?: Command | undefined;
  readonly pause?: Command | undefined;
  readonly replaced?: readonly Command[] | undefined;
  readonly fallbacks: readonly Command[];
  readonly resumable: readonly Command[];
  readonly rest: Decision;
}

export interface IntentMemo {
  readonly commands: CommandsMemo;
  /** `isExpired`: the demand has run into the maximum on-time. */
  readonly standing: readonly (Standing & { readonly isExpired: boolean })[];
  readonly thermostat?: Thermostat | undefined;
  /** The rules that demand a fallback, even if a command has replaced it. */
  readonly fallingBack: readonly string[];
}

/** Times that end in `Ms` are on the process's monotonic clock, except for `givenAtMs`. */
export interface OutputMemo extends IntentMemo {
  readonly position: Position;
  readonly switchedMs: number;
  readonly offSinceMs: number;
}

// JSON turns an infinite number into null, which `catch` undoes.
const commandSchema = z.object({
  value: z.number(),
  by: actorSchema,
  givenAtMs: z.number(),
  forMs: z.number().catch(Infinity),
  canResume: z.boolean(),
  problem: z.string().optional(),
  fade: z
    .object({
      from: z.number(),
      to: z.number(),
      startMs: z.number(),
      lengthMs: z.number(),
      steps: z.number(),
    })
    .optional(),
  isApplied: z.boolean(),
  sinceMs: z.number(),
});

const memoSchema = z.object({
  position: z.object({
    value: z.number().nullable(),
    lastLevel: z.number().optional(),
    fadeLevel: z.number().optional(),
    onSinceMs: z.number(),
    changedBy: actorSchema.optional(),
    changedAt: z.string().optional(),
  }),
  switchedMs: z.number().catch(-Infinity),
  offSinceMs: z.number().catch(-Infinity),
  commands: z.object({
    latest: commandSchema.optional(),
    pause: commandSchema.optional(),
    replaced: z.array(commandSchema).optional(),
    fallbacks: z.array(commandSchema),
    resumable: z.array(commandSchema),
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

/** Converts another process's memo to the clock of this one. @returns undefined if it is unreadable */
export function readMemo({ data, shiftMs }: Memo): OutputMemo | undefined {
  const memo = memoSchema.safeParse(data).data;
  if (memo === undefined) return undefined;
  const { fallbacks, latest, pause, replaced = [], resumable } = memo.commands;
  for (const command of [latest ?? [], pause ?? [], replaced, fallbacks, resumable].flat()) {
    command.sinceMs += shiftMs;
    if (command.fade !== undefined) command.fade.startMs += shiftMs;
  }
  memo.position.onSinceMs += shiftMs;
  memo.switchedMs += shiftMs;
  memo.offSinceMs += shiftMs;
  return memo;
}
