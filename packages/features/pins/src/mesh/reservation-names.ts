import type { ReservationId, ReservationRecord } from "@pi-controller/hardware/schemas";
import { reservationsIn } from "../collections.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

export type NamedReservation = Pick<ReservationRecord, "id" | "name" | "namespace">;

/** Far longer than an owner's document takes to arrive. */
const REMEMBER_MS = 5_000;
const MAX_REMEMBERED = 256;

/**
 * Finds reservations by name. The owner's answer arrives before its document does, so this node's latest grants and releases
 * count too: a program can use a name as soon as it has reserved it.
 */
export class ReservationNames {
  readonly #components: Pick<GpioUseCaseComponents, "clock" | "documents" | "nodes">;
  /** Without a reservation, it was released. */
  readonly #recent = new Map<ReservationId, { atMs: number; reservation: NamedReservation | undefined }>();

  constructor(components: Pick<GpioUseCaseComponents, "clock" | "documents" | "nodes">) {
    this.#components = components;
  }

  noteGrant({ id, name, namespace }: NamedReservation): void {
    this.#note(id, { id, name, namespace });
  }

  noteRelease(id: ReservationId): void {
    this.#note(id, undefined);
  }

  /** Includes reservations that the caller may not see. */
  find(name: string): readonly NamedReservation[] {
    const { clock, documents, nodes } = this.#components;
    const records = nodes.all().flatMap((node) => reservationsIn(documents.node(node), node));
    const found = new Map<ReservationId, NamedReservation>(
      records.filter((record) => record.name === name).map((record) => [record.id, record]),
    );
    for (const [id, { atMs, reservation }] of this.#recent) {
      if (clock.monotonic() - atMs > REMEMBER_MS) this.#recent.delete(id);
      else if (reservation?.name === name) found.set(id, reservation);
      else found.delete(id);
    }
    return [...found.values()];
  }

  #note(id: ReservationId, reservation: NamedReservation | undefined): void {
    this.#recent.delete(id);
    this.#recent.set(id, { atMs: this.#components.clock.monotonic(), reservation });
    const [oldest] = this.#recent.keys();
    if (this.#recent.size > MAX_REMEMBERED && oldest !== undefined) this.#recent.delete(oldest);
  }
}
