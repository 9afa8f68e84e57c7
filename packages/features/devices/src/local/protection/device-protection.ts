import { isDeepStrictEqual } from "node:util";
import type { DeviceBlock, DeviceTrip, Protection } from "@pi-controller/device-model";
import { SingleTimer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { tripsAtLimit } from "../../kinds/trips.ts";
import type { DevicesContext } from "../../ports.ts";
import type { DeviceRecord } from "../../records.ts";
import type { DeviceEvents } from "../device-events.ts";
import { timestamp } from "../driver.ts";
import type { SavedStates } from "../saved-states.ts";
import { type Block, describeBlock, type Lockout, lockoutOf, winnerOf } from "./lockout.ts";

export interface ProtectionComponents extends Pick<DevicesContext, "clock" | "names" | "now"> {
  readonly deviceEvents: Pick<DeviceEvents, "emitSoon" | "timedOut">;
  readonly saved: Pick<SavedStates, "flush" | "get" | "isIntact" | "saveNow" | "set">;
}

export interface ProtectionSetup {
  readonly record: DeviceRecord;
  /** Includes those whose conditions do not hold. */
  readonly blocks: readonly Block[];
  /** Whether a thermostat can trip it. */
  readonly hasRiseCheck: boolean;
}

export interface LiftRequest {
  /** With 0, a lift ends. */
  readonly forSeconds: number;
  readonly rule?: string | undefined;
}

interface Lift {
  readonly by: string;
  readonly until: string;
  /** By the monotonic clock, so that setting the time cannot extend it. */
  readonly untilMs: number;
}

/** The blocks, lifts and trip of one output or cover. Its controller enforces the resulting lockout. */
export class DeviceProtection {
  readonly #components: ProtectionComponents;
  /** By rule. */
  readonly #lifts = new Map<string, Lift>();
  readonly #liftTimer: SingleTimer;
  readonly #onTripChanged: () => void;
  #setup: ProtectionSetup;
  #hold: { readonly rules: readonly string[]; readonly mayRun: boolean } | undefined;
  #lockout: Lockout | undefined;
  #view: Protection | undefined;
  #enforce: (() => Promise<void>) | undefined;
  #enforced: Promise<void> | undefined;

  constructor(components: ProtectionComponents, record: DeviceRecord, onTripChanged: () => void) {
    this.#onTripChanged = onTripChanged;
    this.#components = components;
    this.#setup = { record, blocks: [], hasRiseCheck: false };
    this.#liftTimer = new SingleTimer(components.clock, () => this.#update());
  }

  get lockout(): Lockout | undefined {
    return this.#lockout;
  }

  /** Undefined if nothing can block or trip the device. */
  get view(): Protection | undefined {
    return this.#view;
  }

  get canBeBlocked(): boolean {
    return this.#setup.blocks.length > 0;
  }

  get isTripped(): boolean {
    return this.#trip !== undefined;
  }

  /** The rules whose blocks it is waiting for. A reset ends that wait. */
  get awaitedRules(): string[] {
    return this.#trip?.awaits?.filter((rule) => !this.#hasBlock(rule)) ?? [];
  }

  configure(setup: ProtectionSetup): void {
    this.#setup = setup;
    this.#update();
  }

  /** @param enforce called after each change; it resolves once the device's state shows the change, and never rejects */
  follow(enforce: () => Promise<void>): void {
    this.#enforce = enforce;
  }

  close(): void {
    this.#liftTimer.cancel();
  }

  /** Does nothing if it has already tripped, because the first cause is the one to look into. */
  trip(trip: Omit<DeviceTrip, "since">): void {
    this.#latch(trip);
    this.#update();
  }

  /** Keeps it tripped until all these rules can block it. That emits no event, because the rules are on their way. */
  awaitBlocks(rules: readonly string[]): void {
    const missing = rules.find((rule) => !this.#hasBlock(rule));
    if (missing === undefined) return;
    const text = `tripped because it was restored or moved without the rule ${missing}, which protected it`;
    const since = timestamp(this.#components.now());
    const trip = this.#trip;
    const awaits = [...new Set([...(trip?.awaits ?? trip?.thenAwaits ?? []), ...rules])];
    this.#saveTrip(
      trip === undefined || trip.awaits !== undefined
        ? { cause: "lost-rule", text, since, awaits }
        : { ...trip, thenAwaits: awaits },
    );
    this.#update();
  }

  /**
   * Keeps it off while its blocks are changed one by one. If it is free now, it carries on for as long as it has all of them.
   *
   * @param rules all that are going to block it. None ends the hold
   * @param hasStarted false if it still waits for its first start, and so is not known to be free
   */
  hold(rules: readonly string[], hasStarted: boolean): void {
    if (rules.length === 0 && this.#hold === undefined) return;
    const mayRun = this.#hold?.mayRun ?? (hasStarted && this.#lockout === undefined);
    this.#hold = rules.length === 0 ? undefined : { rules, mayRun };
    this.#update();
  }

  /** The output has reached its longest time on while something still wanted it on. */
  onTimeLimit(): void {
    const { record } = this.#setup;
    if (tripsAtLimit(record))
      this.trip({ cause: "time-limit", text: "tripped because it reached its time limit" });
    else this.#components.deviceEvents.timedOut(record);
  }

  /**
   * Does nothing unless it has tripped.
   *
   * @throws MeshError FAILED_PRECONDITION if it would trip again at once; UNAVAILABLE if the reset has taken effect, but is not saved yet
   */
  async reset(by: string): Promise<void> {
    const { deviceEvents, saved } = this.#components;
    const [{ id }, name] = [this.#setup.record, this.#name];
    const { trip, ...others } = saved.get(id);
    if (trip === undefined) return;
    const latching = this.#latchingBlock();
    if (latching !== undefined) {
      const message = `${name} cannot be reset, because it is still ${describeBlock("blocked", latching)}`;
      throw new MeshError("FAILED_PRECONDITION", message, { manual: "guides/protections#trips" });
    }
    saved.set(id, others);
    deviceEvents.emitSoon((events, node) =>
      events.emit("devices.device.reset", { node, data: { name, by } }),
    );
    this.awaitBlocks(trip.thenAwaits ?? []);
    this.#update();
    await Promise.all([this.#enforced, saved.flush()]);
  }

  /** @throws MeshError FAILED_PRECONDITION if there is no such block to lift */
  async lift({ forSeconds, rule: only }: LiftRequest, by: string): Promise<void> {
    const { clock, deviceEvents, now } = this.#components;
    const { blocks } = this.#setup;
    // "On without flow" is false as soon as the pump has tripped, yet that block must be lifted to prime it.
    const applies = ({ rule, state }: Block) => state !== "clear" || rule === (only ?? this.#trip?.rule);
    const affected = blocks
      .filter(({ rule }) => only === undefined || rule === only)
      .filter((block) => this.#lifts.has(block.rule) || (forSeconds > 0 && applies(block)));
    if (affected.length === 0 && forSeconds > 0) throw this.#notBlocked(only);
    const forMs = forSeconds * 1_000;
    for (const { rule } of affected) {
      this.#lifts.set(rule, { by, until: timestamp(now() + forMs), untilMs: clock.monotonic() + forMs });
      const data = { name: this.#name, rule, seconds: forSeconds, by };
      deviceEvents.emitSoon((events, node) => events.emit("devices.block.lifted", { node, data }));
    }
    this.#update();
    await this.#enforced;
  }

  /** For errors and events. */
  get #name(): string {
    return this.#components.names.nameOf(this.#setup.record.name);
  }

  #notBlocked(rule: string | undefined): MeshError {
    const problem = `${this.#name} is not blocked${rule === undefined ? "" : ` by the rule ${rule}`}`;
    const advice = this.isTripped ? ". It has tripped, so reset it instead" : "";
    return new MeshError("FAILED_PRECONDITION", problem + advice, {
      manual: "guides/protections#lift-a-block",
    });
  }

  get #trip(): DeviceTrip | undefined {
    return this.#components.saved.get(this.#setup.record.id).trip;
  }

  #latch(trip: Omit<DeviceTrip, "since">): void {
    const { deviceEvents, now } = this.#components;
    const thenAwaits = this.#trip?.awaits;
    // A trip that ends by itself must not hide one that needs a person.
    if (this.isTripped && thenAwaits === undefined) return;
    this.#saveTrip({ ...trip, since: timestamp(now()), ...(thenAwaits && { thenAwaits }) });
    const data = { name: this.#name, cause: trip.cause, text: trip.text };
    deviceEvents.emitSoon((events, node) => events.emit("devices.device.tripped", { node, data }));
  }

  #saveTrip(trip: DeviceTrip): void {
    const { saved } = this.#components;
    const { id } = this.#setup.record;
    saved.set(id, { ...saved.get(id), trip });
    void saved.saveNow();
  }

  #hasBlock(name: string): boolean {
    return this.#setup.blocks.some(({ rule }) => rule === name);
  }

  #unliftedBlocks(): Block[] {
    return this.#setup.blocks.filter(({ rule }) => !this.#lifts.has(rule));
  }

  #holdAsBlocks(): Block[] {
    const { mayRun = true, rules = [] } = this.#hold ?? {};
    const text = "its template, which has not finished changing its blocks";
    return rules
      .filter((rule) => !mayRun || !this.#hasBlock(rule))
      .map((rule) => ({ rule, state: "unknown", text, latches: false, position: undefined }));
  }

  #latchingBlock(): Block | undefined {
    return winnerOf(this.#unliftedBlocks().filter(({ latches, state }) => latches && state === "holds"));
  }

  #update(): void {
    this.#expireLifts();
    this.#endWaitForBlocks();
    const latching = this.#latchingBlock();
    if (latching !== undefined)
      this.#latch({
        cause: "block",
        rule: latching.rule,
        text: describeBlock("tripped", latching),
        position: latching.position,
      });
    const formerTrip = this.#view?.trip;
    const before = [this.#lockout, this.#view];
    this.#lockout = lockoutOf([...this.#unliftedBlocks(), ...this.#holdAsBlocks()], this.#trip);
    this.#view = this.#currentView();
    if (!isDeepStrictEqual(before, [this.#lockout, this.#view])) this.#enforced = this.#enforce?.();
    if (!isDeepStrictEqual(formerTrip, this.#trip)) this.#onTripChanged();
  }

  /** Ends the wait with which a moved or restored output has arrived, once all its blocks have followed it. */
  #endWaitForBlocks(): void {
    const { saved } = this.#components;
    const { id } = this.#setup.record;
    const { trip, ...others } = saved.get(id);
    if (trip === undefined) return;
    const { thenAwaits, ...lasting } = trip;
    if ((trip.awaits ?? thenAwaits)?.every((rule) => this.#hasBlock(rule)) !== true) return;
    saved.set(id, trip.awaits === undefined ? { ...others, trip: lasting } : others);
  }

  #expireLifts(): void {
    const nowMs = this.#components.clock.monotonic();
    for (const [rule, { untilMs }] of this.#lifts) {
      if (untilMs <= nowMs || !this.#setup.blocks.some((block) => block.rule === rule))
        this.#lifts.delete(rule);
    }
    const nextMs = Math.min(...Array.from(this.#lifts.values(), ({ untilMs }) => untilMs));
    if (nextMs === Infinity) this.#liftTimer.cancel();
    else this.#liftTimer.set(Math.ceil(nextMs - nowMs));
  }

  #currentView(): Protection | undefined {
    const { blocks, hasRiseCheck, record } = this.#setup;
    const trip = this.#trip;
    if (blocks.length === 0 && trip === undefined && !hasRiseCheck && !tripsAtLimit(record)) return undefined;
    return {
      rules: blocks.map(({ rule }) => rule),
      // A lift stays visible while the condition is false, because the device has no protection until it ends.
      blocks: blocks
        .filter(({ rule, state }) => state !== "clear" || this.#lifts.has(rule))
        .map((block) => viewOf(block, this.#lifts.get(block.rule))),
      ...(trip && { trip }),
    };
  }
}

function viewOf(block: Block, lift: Lift | undefined): DeviceBlock {
  const { position, rule, state } = block;
  return {
    rule,
    text: describeBlock("blocked", block),
    ...((state === "starting" || state === "unknown") && { isUnknown: true }),
    ...(position !== undefined && { position }),
    ...(lift && { lifted: { by: lift.by, until: lift.until } }),
  };
}
