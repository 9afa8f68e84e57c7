import { actorSchema, deviceTripSchema } from "@pi-controller/device-model";
import { storedSnapshotSchema } from "@pi-controller/device-model/snapshot";
import { type StateMap, stateMap } from "@pi-controller/feature/state";
import { RateLimiter, Reconciler, SingleTimer, sleep } from "@pi-controller/runtime";
import { MeshError, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DevicesContext } from "../ports.ts";
import { runtimeValuesSchema } from "../records.ts";
import { isOn } from "./signals.ts";

/** A `SavedPosition`, with the stamp of a snapshot. Its times are on the monotonic clock of the process that saved it. */
const savedOutputSchema = storedSnapshotSchema.pick({ at: true, clockOffsetMs: true }).extend({
  value: z.number().nullable(),
  lastLevel: z.number().optional(),
  onSinceMs: z.number(),
  timedUntilMs: z.number().optional(),
  pause: z.object({ by: actorSchema, untilMs: z.number() }).optional(),
  changedBy: actorSchema.optional(),
  changedAt: timestampSchema.optional(),
  /** The latest emergency stop until `at`. */
  lastStopMs: z.number(),
  /** For a device on MQTT: its latest run was meant to end, so a restart does not adopt it. */
  isDueOff: z.boolean().optional(),
});
export type SavedOutput = z.infer<typeof savedOutputSchema>;

/** The total is `startCount + pulses * unitsPerPulse`. */
const savedCounterSchema = z.object({
  pulses: z.number(),
  startCount: z.number(),
  unitsPerPulse: z.number(),
  unit: z.string(),
  /** The total at which `consumed` was zero. */
  baseline: z.number(),
});
export type SavedCounter = z.infer<typeof savedCounterSchema>;

const readingSchema = z.object({ value: z.number(), atMs: z.number() });
const risesSchema = z.array(z.object({ from: readingSchema, to: readingSchema }));
const jumpSchema = z.object({
  from: readingSchema,
  atMs: z.number(),
  counted: z.number(),
  rises: risesSchema,
});

const savedMeterSchema = z.object({
  unit: z.string(),
  /** See `TotalTrack`. */
  track: z
    .object({ last: readingSchema, jumps: z.array(jumpSchema).optional(), rises: risesSchema.optional() })
    .optional(),
  consumed: z.number(),
  excess: z.number().optional(),
  today: z.number(),
  /** The local date of `today`, in days since 1970. */
  day: z.number().optional(),
  /** The day that the clock has left, with all that was counted since, in case the clock returns to it. */
  left: z.object({ day: z.number(), today: z.number() }).optional(),
});
export type SavedMeter = z.infer<typeof savedMeterSchema>;

/** The last value that was reported for a channel, before calibration. */
const savedReadingSchema = z.object({
  channel: z.string(),
  type: z.string(),
  unit: z.string(),
  value: z.number(),
  /** When it arrived, by the wall clock and by the machine's monotonic clock. */
  wallMs: z.number().min(0).max(1e14),
  bootId: z.string(),
  uptimeMs: z.number(),
});
export type SavedReading = z.infer<typeof savedReadingSchema>;

/** By channel: the name and the unit with which its source writes values. */
const notationsSchema = z.record(
  z.string(),
  z.object({
    name: z.string(),
    unit: z.string(),
    /** The path by id of the Tasmota probe that the channel has read first. It replaces the path by number. */
    probePath: z.string().optional(),
  }),
);
export type Notations = z.infer<typeof notationsSchema>;

/** A door that is moving or stuck. */
const savedDoorSchema = z.object({
  /** The pins that this applies to. */
  wiring: z.string(),
  isClosed: z.boolean(),
  direction: z.enum(["opening", "closing"]),
  /** When it has to arrive, in ms since 1970. Absent once it is stuck. */
  dueAtMs: z.number().optional(),
});
export type SavedDoor = z.infer<typeof savedDoorSchema>;

const savedStateSchema = z.object({
  output: savedOutputSchema.optional(),
  /** See `LeftOnNote`. Its data is the output's value, or says that a stop has switched it off. */
  leftOn: storedSnapshotSchema.optional(),
  /** See `StandingRun`. */
  standingRun: storedSnapshotSchema.optional(),
  /** The output stays off until a person operates it, because it comes from an old card. */
  isHeld: z.literal(true).optional(),
  trip: deviceTripSchema.optional(),
  counter: savedCounterSchema.optional(),
  meter: savedMeterSchema.optional(),
  /** By channel, for the totals after the first. */
  otherMeters: z.record(z.string(), savedMeterSchema).optional(),
  door: savedDoorSchema.optional(),
  /** The past values behind a formula's averages and rates, and when they were saved. */
  formula: z.object({ basis: z.string(), windows: z.array(z.unknown()), wallMs: z.number() }).optional(),
  /** See `FormulaTotals`. A sensor that has just arrived has only `carried`, the value from which it continues. */
  totals: z
    .object({
      sums: z.array(
        z.object({ name: z.string(), inputs: z.string(), sum: z.number(), day: z.number().optional() }),
      ),
      offset: z.number(),
      carried: z.number(),
    })
    .partial()
    .optional(),
  /** See `InputUnits`. */
  inputUnits: z.record(z.string(), z.string()).optional(),
  notations: notationsSchema.optional(),
  readings: z.array(savedReadingSchema).optional(),
  /** Of a number or a thermostat. */
  runtime: runtimeValuesSchema.optional(),
  /** The last target that a thermostat had from its schedule. */
  scheduledTarget: z.number().optional(),
  /** Set instead if the schedule had switched it off. */
  isScheduledOff: z.literal(true).optional(),
  /** The power that a proportional thermostat has learnt to need, from 0 to 1. */
  integrals: z.object({ heat: z.number(), cool: z.number() }).partial().optional(),
});
export type SavedState = z.infer<typeof savedStateSchema>;

/** By device id. Unknown fields are kept, so that `isIntact` sees them. */
export const statesFormat = stateMap<SavedState>(savedStateSchema.loose());

/** Memory cards wear out, so a power cut may lose this much of a count. */
const LAZY_SAVE_MS = 5 * 60_000;
/** More than people ever switch. Beyond that, a busy rule's changes are saved together. */
const PROMPT_SAVES = { burst: 100, perSecond: 0.2, maxSenders: 1 };

export interface SavedStatesComponents extends Pick<DevicesContext, "clock" | "logger" | "random"> {
  readonly statesFile: StateMap<SavedState>;
}

/** Device state that survives restarts, by device id. */
export class SavedStates {
  readonly #components: SavedStatesComponents;
  readonly #limiter = new RateLimiter(PROMPT_SAVES);
  readonly #writer: Reconciler;
  readonly #lazyTimer: SingleTimer;
  readonly #throttleTimer: SingleTimer;
  #states = new Map<string, SavedState>();
  #hasChanges = false;
  /** The states that are on disk, or being written. */
  #stored = new Map<string, SavedState>();
  #isDirty = false;
  /** Whether the last write that has ended was refused. */
  #hasFailed = false;
  /** Set while `flushSoon` waits. */
  #nextTurn: Promise<void> | undefined;
  readonly #stopped = new AbortController();

  constructor(components: SavedStatesComponents) {
    const { clock } = components;
    this.#components = components;
    this.#writer = new Reconciler(components, {
      pass: () => this.#write(),
      failureMessage: "Failed to save the device states",
    });
    this.#lazyTimer = new SingleTimer(clock, () => void this.saveNow());
    this.#throttleTimer = new SingleTimer(clock, () => void this.saveNow());
  }

  /** @param isKept whether a device with this id still exists */
  async load(isKept: (id: string) => boolean): Promise<void> {
    const { statesFile } = this.#components;
    await statesFile.load();
    this.#states = new Map(statesFile.all().filter(([id]) => isKept(id)));
    this.#stored = new Map(this.#states);
  }

  /** False if a device has no state, or one with an unknown field, which may be a trip whose name is damaged. */
  isIntact(id: string): boolean {
    const state = this.#states.get(id);
    return state !== undefined && Object.keys(state).every((field) => field in savedStateSchema.shape);
  }

  get(id: string): SavedState {
    return this.#states.get(id) ?? {};
  }

  /** It is saved within minutes, and when the peer stops. */
  set(id: string, state: SavedState): void {
    this.setInPassing(id, state);
    this.#lazyTimer.ensure(LAZY_SAVE_MS);
  }

  /** It causes no write of its own, but is saved with the next one, and when the peer stops. */
  setInPassing(id: string, state: SavedState): void {
    this.#states.set(id, state);
    this.#hasChanges = true;
  }

  delete(id: string): void {
    if (!this.#states.delete(id)) return;
    this.#hasChanges = true;
    this.#lazyTimer.ensure(LAZY_SAVE_MS);
  }

  /** Resolves when everything is on the disk. Never rejects: a failed save is retried. */
  saveNow(): Promise<void> {
    this.#takeChanges();
    this.#writer.trigger();
    return this.#writer.caughtUp();
  }

  /** Like `saveNow`. @throws MeshError UNAVAILABLE if the disk has refused */
  async flush(): Promise<void> {
    await this.saveNow();
    if (this.#hasFailed || (this.#isDirty && this.#writer.isStopped))
      throw new MeshError("UNAVAILABLE", "Could not save the device states");
  }

  /** Like `flush`, but on a busy node it waits up to five seconds, so that many changes share one write. */
  async flushSoon(): Promise<void> {
    const { clock } = this.#components;
    const waitMs = this.#nextTurn === undefined ? this.#limiter.take("", clock.monotonic()) : 0;
    if (waitMs > 0) {
      this.#nextTurn = sleep(clock, Math.ceil(waitMs), this.#stopped.signal)
        .catch(() => undefined)
        .then(() => {
          this.#nextTurn = undefined;
          this.#limiter.take("", clock.monotonic());
        });
    }
    await this.#nextTurn;
    await this.flush();
  }

  /**
   * Like `saveNow`, but on a busy node it puts off changes whose loss cannot leave the output on for too long.
   *
   * @param canWait puts such a change off on any node, as `set` does
   */
  saveOutput(id: string, output: SavedOutput, canWait = false): Promise<void> {
    this.set(id, { ...this.get(id), output });
    if (!canWait) {
      const waitMs = this.#limiter.take("", this.#components.clock.monotonic());
      if (waitMs === 0) return this.saveNow();
      this.#throttleTimer.ensure(waitMs);
    }
    if (outlasts(this.#stored.get(id)?.output, output)) {
      // Only this one: two outputs that alternate would otherwise keep making each other's next change urgent.
      this.#stored.set(id, this.get(id));
      this.#isDirty = true;
      this.#writer.trigger();
    }
    return this.#writer.caughtUp();
  }

  async stop(): Promise<void> {
    this.#lazyTimer.cancel();
    this.#throttleTimer.cancel();
    this.#stopped.abort();
    this.#writer.stop();
    await this.#writer.settled();
    this.#takeChanges();
    await this.#write().catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Failed to save the device states before stopping"),
    );
  }

  #takeChanges(): void {
    if (!this.#hasChanges) return;
    this.#hasChanges = false;
    this.#stored = new Map(this.#states);
    this.#isDirty = true;
  }

  async #write(): Promise<void> {
    if (!this.#isDirty) return;
    this.#isDirty = false;
    try {
      await this.#components.statesFile.replace(this.#stored);
      this.#hasFailed = false;
    } catch (error) {
      this.#hasFailed = true;
      this.#isDirty = true;
      throw error;
    }
  }
}

/** Whether a restart from `stored` could keep the output on for longer than `current` allows. */
function outlasts(stored: SavedOutput | undefined, current: SavedOutput): boolean {
  if (stored === undefined || !isOn(stored)) return false;
  const endOf = ({ clockOffsetMs, timedUntilMs = Infinity }: SavedOutput) => clockOffsetMs + timedUntilMs;
  return !isOn(current) || stored.at.bootId !== current.at.bootId || endOf(stored) > endOf(current);
}
