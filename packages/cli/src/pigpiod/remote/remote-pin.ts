import { isDeepStrictEqual } from "node:util";
import type { GpioChange, GpioMode, Level, Pull } from "@pi-controller/hardware/schemas";
import { type Clock, errorMessage, SerialQueue, type Timer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Notifier } from "../notifier.ts";
import {
  halted,
  initialState,
  isDriven,
  modeOf,
  type PinFeatures,
  type PinState,
  writeBetween,
} from "../pin-state.ts";
import type { ReadPin } from "./batched-reads.ts";
import type { InputCache } from "./input-cache.ts";
import { isLeaseGone, Lease } from "./lease.ts";
import { isUnreachable, type Link } from "./link.ts";
import type { Grant, RemoteNode } from "./remote-node.ts";

interface Components {
  readonly node: RemoteNode;
  readonly clock: Clock;
  readonly link: Link;
  readonly readPin: ReadPin;
  readonly inputs: InputCache;
  readonly notifier: Notifier;
  readonly warn: (message: string) => void;
}

/** A connection. Its signal aborts when its client has left. */
export interface User {
  readonly signal: AbortSignal;
}

type Update = (state: PinState) => PinState;

/** How long a new output waits for its first level. */
const FIRST_LEVEL_WAIT_MS = 250;

/** The state that the node is known to have. It is valid only for the same reservation, and until the next outage. */
interface Applied {
  readonly mode: GpioMode;
  readonly reservation: string;
  readonly outages: number;
}

/** One pin of the node: remembers what programs have asked of it, and keeps the node in that state. */
export class RemotePin {
  readonly gpio: number;
  readonly features: PinFeatures;
  readonly #components: Components;
  readonly #lease: Lease;
  readonly #queue = new SerialQueue();
  readonly #users = new Set<User>();
  /** The users that have driven it since it last was an input. */
  readonly #drivers = new Set<User>();
  /** The users that have asked for an output when it already was one. */
  readonly #declarers = new Set<User>();
  /** The pull that the node gives it when it is released: down once it has been driven. */
  #idlePull: Pull;
  /** A user has ended and left it reserved. */
  #isKept = false;
  /** It has been set up, and not released since, so it is restored after an outage. */
  #isSetUp = false;
  #state: PinState;
  #applied: Applied | undefined;
  /** The node's latest emergency stop when the output was last known to be on. */
  #lastStopAt: Link["lastStopAt"];
  /** The output is on because it was restored, not because a program has just written to it. */
  #isRestored = false;
  /** Set while a new output waits for its first level. */
  #newOutput: { readonly user: User; readonly timer: Timer } | undefined;
  #edges = 0;

  constructor(components: Components, gpio: number, features: PinFeatures) {
    this.gpio = gpio;
    this.features = features;
    this.#components = components;
    this.#state = initialState(features);
    this.#idlePull = features.powerUpPull;
    // Reserved in its safe state, so that a new reservation after an outage drives nothing by itself.
    this.#lease = new Lease(components, `GPIO${gpio}`, () => modeOf(this.#idleState, features, false));
  }

  get state(): PinState {
    return this.#state;
  }

  get isInUse(): boolean {
    return this.#isKept || this.#users.size > 0;
  }

  isUsedBy(user: User): boolean {
    return this.#users.has(user);
  }

  /** Changes settings. A halted output stays halted. @throws MeshError, and then changes nothing */
  configure(user: User, update: Update = (state) => state): Promise<void> {
    return this.#run(user, () => this.#apply(update));
  }

  /** Sets what an output does. @throws as `configure` */
  drive(user: User, update: Update): Promise<void> {
    this.#stopWaiting();
    return this.#run(user, () => {
      // Noted first, because a write may take effect even if it fails.
      this.#drivers.add(user);
      return this.#apply((state) => ({ ...update(state), isHalted: false }), true);
    });
  }

  /** @throws as `configure` */
  makeInput(user: User): Promise<void> {
    return this.#run(user, async () => {
      await this.#apply((state) => ({ ...state, signal: { kind: "input" }, isHalted: false }));
      this.#drivers.clear();
      this.#declarers.clear();
    });
  }

  /**
   * Turns an input into an output that stays undriven until it is written to, `startOutput` is called, or a moment has passed.
   * Programs set the mode first and the level second, and a round trip at the wrong level would switch an active-low relay.
   *
   * @throws as `configure`
   */
  async prepareOutput(user: User): Promise<void> {
    await this.#run(user, () => {
      this.#drivers.add(user);
      return this.#apply((state) => ({
        ...state,
        signal: { kind: "output" },
        isHalted: true,
        haltedPull: state.pull,
      }));
    });
    this.#stopWaiting();
    const timer = this.#components.clock.setTimer(() => void this.startOutput(), FIRST_LEVEL_WAIT_MS);
    this.#newOutput = { user, timer };
  }

  /** Whether this user has prepared it as an output, and it is not driven yet. */
  isPreparedBy(user: User): boolean {
    return this.#newOutput?.user === user;
  }

  /** Drives a prepared output at the level that it last had. Never rejects. */
  startOutput(): Promise<void> {
    this.#stopWaiting();
    return this.#inBackground(async () => {
      if (this.#isMaintained) await this.#apply((state) => ({ ...state, isHalted: false }), true);
    });
  }

  /** Notes that a user counts on an existing output. That does not make it a driver. @throws as `configure` */
  declareOutput(user: User): Promise<void> {
    this.#declarers.add(user);
    return this.configure(user);
  }

  /** A PWM signal reads as the level that it has most of the time. @throws MeshError */
  async read(user: User): Promise<Level> {
    const { inputs, link, readPin } = this.#components;
    this.#users.add(user);
    const { level, dutyCycle } = await link.persist(async () => {
      if (this.#current === undefined) await this.#queue.run(() => this.#apply());
      // An output is never read from a sample, so that it shows an emergency stop at once.
      const isInput = this.#state.signal.kind === "input";
      return this.#lease.use((grant) => (isInput ? inputs.read(grant, user) : readPin(grant)));
    }, user.signal);
    const read = level ?? ((dutyCycle ?? 0) >= 0.5 ? "high" : "low");
    this.#noteLevel(read);
    return read;
  }

  /** Brings its known level up to date if it is reserved, and changes nothing. Never rejects. */
  async refresh(): Promise<void> {
    if (this.#current === undefined) return;
    // After a failure, the last known level stands. The pin's next command reports the error.
    const observed = await this.#lease.use(this.#components.readPin).catch(() => undefined);
    this.#noteLevel(observed?.level ?? null);
  }

  /** Takes a change from the node's stream. Those of other reservations are ignored. */
  onChange({ cause, level, reservation }: GpioChange, tick: number): void {
    if (level === null || reservation !== this.#lease.id) return;
    // Reports from an input's earlier modes may arrive after its watch has begun.
    if (cause !== "edge" && this.#state.signal.kind === "input") return;
    this.#edges++;
    this.#components.notifier.edge(this.gpio, level, tick);
  }

  /** Notices an emergency stop, and restores the pin after an outage. Call it after a probe. Never rejects. */
  check(): Promise<void> {
    return this.#inBackground(async () => {
      if (!this.#isMaintained) return;
      if (this.#current !== undefined && isDriven(this.#state)) await this.#haltIfStopped();
      await this.#apply();
    });
  }

  /**
   * Ends a user's use of the pin. The pin goes safe when the last user that drove it has left, and is released when nobody uses
   * it. Never rejects.
   *
   * @param keep leave it as it is instead, and reserved
   */
  async leave(user: User, keep: boolean): Promise<void> {
    if (!this.#users.delete(user)) return;
    this.#declarers.delete(user);
    const wasDriver = this.#drivers.delete(user);
    if (keep && this.#isSetUp) {
      this.#isKept = true;
      if (this.isPreparedBy(user)) await this.startOutput();
      return;
    }
    if (this.isPreparedBy(user)) this.#stopWaiting();
    const isUnused = !this.isInUse;
    await this.#inBackground(async () => {
      if (isUnused) {
        this.#state = this.#idleState;
        return this.#release();
      }
      if (wasDriver && this.#drivers.size === 0) this.#state = this.#safeState;
      if (this.#isMaintained) await this.#apply();
    });
  }

  /** Releases it for good. Never rejects. */
  close(): Promise<void> {
    this.#isKept = false;
    return this.#queue.run(() => this.#release());
  }

  /** Its state while nobody uses it. A program that only reads it then changes nothing. */
  get #idleState(): PinState {
    return { ...initialState(this.features), pull: this.#idlePull };
  }

  /** Its state when its drivers have left, and others still use it. It remains an output for those who have asked for one. */
  get #safeState(): PinState {
    const state = this.#state;
    if (state.signal.kind === "input") return state;
    if (this.#declarers.size > 0) return halted(state);
    return { ...state, signal: { kind: "input" }, level: "low", pull: "down", isHalted: false };
  }

  /** A pin that somebody has taken away is not reserved again until a program uses it. */
  get #isMaintained(): boolean {
    return this.#isSetUp && !this.#lease.wasRevoked;
  }

  get #isWatched(): boolean {
    return (this.#components.notifier.watched & (1 << this.gpio)) !== 0;
  }

  /** The pin's mode at the node; undefined if it is not known. */
  get #current(): GpioMode | undefined {
    const applied = this.#applied;
    const isValid =
      applied?.outages === this.#components.link.outages && applied.reservation === this.#lease.id;
    return isValid ? applied.mode : undefined;
  }

  #run(user: User, task: () => Promise<void>): Promise<void> {
    this.#users.add(user);
    return this.#components.link.persist(() => this.#queue.run(task), user.signal);
  }

  /** There is no program to tell of a failure, so a pin that the node refuses is released. */
  #inBackground(task: () => Promise<void>): Promise<void> {
    return this.#queue.run(async () => {
      try {
        await task();
      } catch (error) {
        this.#applied = undefined;
        if (isUnreachable(error) || isLeaseGone(error)) return;
        this.#components.warn(`Released GPIO${this.gpio} after an error: ${errorMessage(error)}`);
        if (isDriven(this.#state)) this.#state = halted(this.#state);
        await this.#release();
      }
    });
  }

  /** @param isWrite send it even if nothing seems to change, since a stop may have gone unnoticed */
  async #apply(update: Update = (state) => state, isWrite = false): Promise<void> {
    const { inputs, link } = this.#components;
    const current = this.#current;
    const { outages } = link;
    if (isDriven(this.#state)) {
      if (current === undefined) await this.#haltUnlessRestorable();
      else if (!isWrite) await this.#haltBeforeChange(current, update);
    }
    const next = update(this.#state);
    const mode = modeOf(next, this.features, this.#isWatched);
    if (isWrite || !isDeepStrictEqual(current, mode)) {
      const { lastStopAt } = link;
      try {
        const reservation = await inputs.changing(() =>
          this.#lease.use((grant) => this.#send(grant, current, mode).then(() => grant.id)),
        );
        this.#applied = { mode, reservation, outages };
      } catch (error) {
        this.#applied = undefined;
        throw error;
      }
      this.#lastStopAt = lastStopAt;
      this.#isRestored = !isWrite && (current === undefined || this.#isRestored);
    }
    if (isDriven(next)) this.#idlePull = "down";
    this.#state = next;
    this.#isSetUp = true;
  }

  async #send(grant: Grant, current: GpioMode | undefined, mode: GpioMode): Promise<void> {
    const { channel } = this.#components.node;
    const value = current && writeBetween(current, mode);
    if (value !== undefined) {
      this.#noteLevel((await channel.write(grant, value)).level);
      return;
    }
    const edges = this.#edges;
    const observed = await channel.setMode(grant, mode);
    // A new pull changes the level without an edge, and so may an outage.
    const { level } = mode.kind === "input" ? await channel.read(grant) : observed;
    if (level !== null && edges === this.#edges) this.#components.notifier.observed(this.gpio, level);
  }

  /** A watched pin's levels come from the stream alone: an answer that overtook it would add or hide an edge. */
  #noteLevel(level: Level | null): void {
    if (level !== null && !this.#isWatched) this.#components.notifier.observed(this.gpio, level);
  }

  async #haltIfStopped(): Promise<void> {
    const { link, node } = this.#components;
    const { lastStopAt } = link;
    if (lastStopAt === this.#lastStopAt) return;
    // A program may have written to it since the stop was cleared.
    const isStopped =
      this.#isRestored || (await this.#lease.use((grant) => node.channel.read(grant))).stopped;
    if (isStopped) this.#halt("an emergency stop");
    else this.#lastStopAt = lastStopAt;
  }

  /** A new setting sends the level too, which must not switch an output on after a stop that no probe has noticed yet. */
  async #haltBeforeChange(current: GpioMode, update: Update): Promise<void> {
    if (isDeepStrictEqual(current, modeOf(update(this.#state), this.features, this.#isWatched))) return;
    const { stopped } = await this.#lease.use((grant) => this.#components.node.channel.read(grant));
    if (stopped) this.#halt("an emergency stop");
  }

  /** An output must not come back on after a stop, even one that was set and cleared during the outage. */
  async #haltUnlessRestorable(): Promise<void> {
    const { link, node } = this.#components;
    if (!(await link.probe())) throw new MeshError("UNAVAILABLE", `${node.board.nodeName} is not responding`);
    if (link.lastStopAt !== this.#lastStopAt) this.#halt("an emergency stop");
    else if (this.#lease.wasRevoked) this.#halt("the loss of its reservation");
  }

  #stopWaiting(): void {
    this.#newOutput?.timer.cancel();
    this.#newOutput = undefined;
  }

  #halt(cause: string): void {
    this.#state = halted(this.#state);
    this.#components.warn(`GPIO${this.gpio} is off after ${cause}, until a program writes to it`);
  }

  async #release(): Promise<void> {
    this.#isSetUp = false;
    this.#applied = undefined;
    this.#components.notifier.setWatchdog(this.gpio, 0);
    await this.#components.inputs.changing(() => this.#lease.release());
  }
}
