import type { GpioChange, Observed, ReservationId } from "@pi-controller/hardware/schemas";
import type { CallContext, StreamMessage } from "@pi-controller/procedures";
import type { Clock, Logger, Timer, Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { HeldPin, MeshPinsPort } from "../ports.ts";

/** What comes one after the other is looked at together. */
const GATHER_MS = 500;
/** Changes of pins that are read are taken so often at most. */
const PACE_MS = 500;
const RETRY_MS = 5_000;

export interface NodePinsComponents {
  readonly pins: Pick<MeshPinsPort, "follow" | "list" | "observe">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** On whose behalf the owner is asked. */
  readonly context: () => CallContext;
  /** Something is known that was not before, perhaps of one reservation alone. */
  readonly onChange: (name?: string) => void;
}

/**
 * What a cluster holds at one node, as its owner tells it. It is asked again when it has written something down, or was away, and
 * not else; levels come by themselves.
 */
export class NodePins {
  readonly #components: NodePinsComponents;
  readonly #node: NodeId;
  readonly #unsubscribe: Unsubscribe;
  /** By the name of the reservation. */
  readonly #held = new Map<string, HeldPin>();
  /** What was put or dropped since the owner was last asked: its answer may be older. */
  #touched = new Set<string>();
  #isCurrent = false;
  /** Set until the owner is asked the next time. */
  #timer: Timer | undefined;
  #asking: Promise<void> | undefined;
  #following: { readonly ids: string; close(): void } | undefined;
  #isStopped = false;
  readonly #first = Promise.withResolvers<void>();

  constructor(components: NodePinsComponents, options: { readonly node: NodeId }) {
    this.#components = components;
    this.#node = options.node;
    this.#unsubscribe = components.pins.observe(options.node, () => this.ask());
    this.ask(0);
  }

  /** Resolves when the owner was asked for the first time, whether it has answered or not. */
  get asked(): Promise<void> {
    return this.#first.promise;
  }

  /** Whether the owner has answered since it was last away: only then is what is not here not there. */
  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  get(name: string): HeldPin | undefined {
    return this.#held.get(name);
  }

  /** What the owner has just said of a reservation; undefined: it has ended. */
  put(name: string, held: HeldPin | undefined): void {
    this.#touched.add(name);
    if (held === undefined) this.#held.delete(name);
    else this.#held.set(name, held);
    this.ask();
  }

  /** Has the owner asked, as something may have changed there. */
  ask(delayMs = GATHER_MS): void {
    if (this.#isStopped) return;
    this.#timer ??= this.#components.clock.setTimer(() => void this.#askNext(), delayMs);
  }

  stop(): void {
    this.#isStopped = true;
    this.#unsubscribe();
    this.#timer?.cancel();
    this.#following?.close();
    this.#first.resolve();
  }

  /** One after the other: of two at once, the older answer could come last. */
  async #askNext(): Promise<void> {
    await this.#asking;
    this.#timer = undefined;
    if (!this.#isStopped) this.#asking = this.#ask();
  }

  async #ask(): Promise<void> {
    const { context, logger, onChange, pins } = this.#components;
    this.#touched = new Set();
    const call = context();
    try {
      const found = await pins.list(this.#node, call);
      if (this.#isStopped) return;
      const own = found.filter(({ record }) => record.holder.userName === call.requester.userName);
      const names = new Set(own.map(({ record }) => record.name ?? ""));
      for (const name of this.#held.keys()) {
        if (!names.has(name) && !this.#touched.has(name)) this.#held.delete(name);
      }
      for (const held of own) {
        const name = held.record.name ?? "";
        if (!this.#touched.has(name)) this.#held.set(name, held);
      }
      this.#isCurrent = true;
      this.#follow();
    } catch (error) {
      if (this.#isStopped) return;
      logger.debug(
        { error, node: this.#node },
        "The pins that Kubernetes holds at a node cannot be looked at",
      );
      this.#isCurrent = false;
      this.ask(RETRY_MS);
    }
    this.#first.resolve();
    onChange();
  }

  /** Of what is held now, and that alone: others may read their pins a thousand times a second. */
  #follow(): void {
    const ids = [...this.#held.values()]
      .filter(
        ({ record: { mode, state } }) => state === "granted" && mode.kind !== "i2c" && mode.kind !== "spi",
      )
      .map(({ record }) => record.id)
      .toSorted();
    const key = ids.join(",");
    if (this.#following?.ids === key) return;
    this.#following?.close();
    this.#following = undefined;
    if (ids.length === 0) return;
    const { clock, context, pins } = this.#components;
    let again: (() => void) | undefined;
    const reader = {
      tell: (message: StreamMessage<GpioChange>) => {
        this.#hear(message);
        clock.setTimer(() => again?.(), PACE_MS);
        return false;
      },
      ready: (callback: () => void) => {
        again = callback;
        return () => {
          again = undefined;
        };
      },
    };
    const stream = pins.follow({ node: this.#node, ids }, context(), reader);
    this.#following = { ids: key, close: () => stream.close() };
  }

  #hear(message: StreamMessage<GpioChange>): void {
    if (message.kind === "interrupted") this.ask();
    if (message.kind !== "changes") return;
    if (message.coalesced > 0) this.ask();
    const changed = new Set<string>();
    for (const { cause, dutyCycle, level, reservation } of message.changes) {
      const name = reservation === null ? undefined : this.#see(reservation, { dutyCycle, level });
      if (name !== undefined) changed.add(name);
      // Of what made it safe, only the owner knows what it was.
      if (cause === "safe") this.ask(0);
    }
    for (const name of changed) this.#components.onChange(name);
  }

  #see(id: ReservationId, seen: Pick<Observed, "dutyCycle" | "level">): string | undefined {
    for (const [name, { observed, record }] of this.#held) {
      if (record.id !== id) continue;
      this.#held.set(name, { record, observed: { ...observed, ...seen } });
      return name;
    }
    return undefined;
  }
}
