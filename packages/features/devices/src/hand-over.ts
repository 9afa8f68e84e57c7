import type { Memo, RuleHandOver } from "@pi-controller/device-model";
import type { GuardNotes } from "@pi-controller/hardware";
import { SingleTimer, sleep } from "@pi-controller/runtime";
import * as z from "zod";
import type { Demands } from "./demands.ts";
import type { DevicesContext, DevicesPorts } from "./ports.ts";
import type { DeviceRecord } from "./records.ts";

interface Components
  extends Pick<DevicesContext, "clock" | "logger">,
    Pick<DevicesPorts, "machineTime" | "pins"> {
  readonly demands: Pick<Demands, "freeze">;
}

/** @returns false if the memo is unreadable */
type Adopt = (memo: Memo) => boolean;

/** A memo as the guard holds it. Other releases read it too, so only add optional fields. */
const envelopeSchema = z.object({ key: z.string(), clockOffsetMs: z.number(), data: z.unknown() });
type Envelope = z.infer<typeof envelopeSchema>;

/**
 * Passes the state of outputs and rules from one peer to the next, through the output guard. After the check for emergency
 * stops, outputs adopt their memos, then rules start from theirs, and only then are pins written. So whatever has changed
 * meanwhile reaches an output as an ordinary command or demand.
 */
export class HandOver implements RuleHandOver {
  /** The machine's uptime minus the process's monotonic clock. */
  readonly clockOffsetMs: number;
  readonly #components: Components;
  /** The outputs that existed at the start, by name. */
  readonly #outputs = new Map<string, { readonly id: string; readonly adopt: Adopt; wasKept: boolean }>();
  /** The memos that were recent enough to adopt, by key. */
  readonly #inherited = new Map<string, Memo>();
  readonly #recorders: (() => void)[] = [];
  readonly #recordTimer: SingleTimer;
  #notes: GuardNotes | undefined;
  #settled: Promise<void> | undefined;
  #isRecent = false;
  #isFrozen = false;

  constructor(components: Components) {
    this.#components = components;
    this.#recordTimer = new SingleTimer(components.clock, () => this.recordRules());
    this.clockOffsetMs = components.machineTime.uptimeMs() - components.clock.monotonic();
  }

  /** Calls `adopt` before `settled` resolves, if the output was kept. All outputs have to register in one turn of the event loop. */
  register({ id, name }: DeviceRecord, adopt: Adopt): void {
    this.#outputs.set(name, { id, adopt, wasKept: false });
  }

  settled(): Promise<void> {
    this.#settled ??= this.#settle().catch((error: unknown) =>
      this.#components.logger.debug({ error }, "Took over no outputs, because the pins are unavailable"),
    );
    return this.#settled;
  }

  wasKept(device: string): boolean {
    // Numbers, thermostats and covers have no memo, because their values are on the disk.
    return this.#outputs.get(device)?.wasKept ?? this.#isRecent;
  }

  async lastStopMs(): Promise<number> {
    const { lastStopAt } = await (await this.#components.pins.owner()).describe();
    return lastStopAt === undefined ? 0 : Date.parse(lastStopAt);
  }

  memoOf(rule: string): Memo | undefined {
    return this.#unwrap(this.#notes?.inherited.get(keyOf(rule))?.data);
  }

  /** The memo of a cover's relay, which adopts none. Available once the hand-over has settled. */
  memoOfPart(id: string): Memo | undefined {
    return this.#inherited.get(id);
  }

  leave(rule: string, data: unknown): void {
    if (!this.#isFrozen) this.setNote(keyOf(rule), data);
  }

  afterWrites(record: () => void): void {
    this.#recorders.push(record);
    this.#recordTimer.ensure(0);
  }

  /** Runs the callbacks of `afterWrites` now. Never throws, so that a rule cannot break an output's pass. */
  recordRules(): void {
    this.#recordTimer.cancel();
    for (const record of this.#recorders.splice(0)) {
      try {
        record();
      } catch (error) {
        this.#components.logger.error({ error }, "Failed to record the state of a rule");
      }
    }
  }

  freeze(): void {
    this.recordRules();
    this.#isFrozen = true;
    this.#components.demands.freeze();
  }

  /** Leaves a memo that belongs to no pin, or removes it with undefined. @param key a device's id */
  setNote(key: string, data: unknown): void {
    this.#notes?.set(key, data === undefined ? undefined : this.wrap(key, data));
  }

  /** A memo in the form for `OutputTerms`. @param key a device's id */
  wrap(key: string, data: unknown): Envelope {
    return { key, clockOffsetMs: this.clockOffsetMs, data };
  }

  async #settle(): Promise<void> {
    const { clock, pins } = this.#components;
    const outputs = await pins.outputs();
    const notes = [...outputs.notes.inherited.values()].filter(({ isRecent }) => isRecent);
    this.#notes = outputs.notes;
    if (notes.length === 0 && outputs.memos().size === 0) return;
    // The owner drops the memos of its pins if it has missed an emergency stop.
    await pins.owner();
    // Lets this node's contacts report first, so that no pin is written on the strength of their old state.
    await sleep(clock, 0);
    this.#isRecent = notes.length > 0;
    for (const wrapped of [...notes.map(({ data }) => data), ...outputs.memos().values()]) {
      const memo = this.#unwrap(wrapped);
      if (memo !== undefined) this.#inherited.set(memo.key, memo);
    }
    for (const output of this.#outputs.values()) {
      const memo = this.#inherited.get(output.id);
      output.wasKept = memo !== undefined && output.adopt(memo);
    }
  }

  #unwrap(wrapped: unknown): (Memo & Pick<Envelope, "key">) | undefined {
    const envelope = envelopeSchema.safeParse(wrapped).data;
    return envelope && { ...envelope, shiftMs: envelope.clockOffsetMs - this.clockOffsetMs };
  }
}

function keyOf(rule: string): string {
  return `rule/${rule}`;
}
