import type { Edge } from "@pi-controller/hardware";
import { type GpioChange, isExpanderLine, lineName } from "@pi-controller/hardware/schemas";
import type { Clock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { Registry } from "../registry.ts";
import type { Reservation } from "../reservation.ts";
import type { ChangeRing } from "./change-ring.ts";
import { clusterField } from "./events.ts";

export interface PinChangesComponents {
  readonly registry: Pick<Registry, "atLine">;
  readonly ring: ChangeRing;
  readonly clock: Pick<Clock, "now">;
}

/** Publishes pin changes to the feed, along with the pin's reservation. */
export class PinChanges {
  readonly #components: PinChangesComponents;
  readonly #node: NodeId;
  #stamped = { atMs: Number.NaN, text: "" };

  constructor(components: PinChangesComponents, options: { readonly node: NodeId }) {
    this.#components = components;
    this.#node = options.node;
  }

  edges(edges: readonly Edge[]): void {
    const { registry, ring } = this.#components;
    const timestamp = this.#timestamp();
    for (const { line, level, timestampNs, lostBefore } of edges) {
      const reservation = registry.atLine(line);
      if (reservation !== undefined) reservation.pin.level = level;
      const about = this.#about(reservation, line, timestamp);
      const kernelTimestampNs = timestampNs.toString();
      ring.add({ ...about, cause: "edge", level, dutyCycle: null, kernelTimestampNs }, lostBefore);
    }
  }

  /** Reports a pin's new state after a write, or after it was made safe. */
  driven(reservation: Reservation, cause: "write" | "safe"): void {
    const { line, pin } = reservation;
    if (line === null) return;
    const { level, dutyCycle } = pin;
    const about = this.#about(reservation, line, this.#timestamp());
    this.#components.ring.add({ ...about, cause, level, dutyCycle, kernelTimestampNs: null });
  }

  /** Reports that a pin has failed by itself. The API has no cause for that, so it is `safe` with a `fault`. */
  failed(reservation: Reservation, fault: string): void {
    const about = this.#about(reservation, reservation.line ?? -1, this.#timestamp());
    this.#components.ring.add({
      ...about,
      cause: "safe",
      level: null,
      dutyCycle: null,
      kernelTimestampNs: null,
      fault,
    });
  }

  #about(
    reservation: Reservation | undefined,
    gpio: number,
    timestamp: string,
  ): Omit<GpioChange, "cause" | "level" | "dutyCycle" | "kernelTimestampNs"> {
    const record = reservation?.record;
    return {
      type: "gpio.state.changed",
      node: this.#node,
      reservation: record?.id ?? null,
      namespace: record?.namespace ?? null,
      name: record?.name ?? null,
      ...(record && clusterField(record.holder.userName)),
      gpio,
      ...(isExpanderLine(gpio) && { resource: lineName(gpio) }),
      timestamp,
    };
  }

  /** Cached: many changes share a millisecond, and formatting a date costs more than the rest of a write. */
  #timestamp(): string {
    const atMs = Math.floor(this.#components.clock.now());
    if (this.#stamped.atMs !== atMs) this.#stamped = { atMs, text: new Date(atMs).toISOString() };
    return this.#stamped.text;
  }
}
