import { type CallOrigin, demand, type Idempotency } from "@pi-controller/procedures";
import {
  type BusResult,
  type EmergencyStop,
  type I2cTransaction,
  MeshError,
  type Renewal,
  type Renewed,
  type ReservationId,
  type SpiTransaction,
  type StopRequest,
  type Transfer,
  type Verb,
} from "@pi-controller/schema";
import { type OwnRequest, reserve } from "./granting/granting.ts";
import { type ReleaseOptions, release, renew, transfer } from "./leases/handover.ts";
import type { OwnerParts } from "./parts.ts";
import type { OwnedReservation, OwnGpio, PinOwner, PinWrite, WriteResult } from "./pin-owner.ts";
import { describeOwn, type Look, viewOf } from "./reporting/views.ts";
import type { Reservation } from "./reservation.ts";
import type { EmergencyStops } from "./stopping/emergency-stops.ts";
import type { BusAccess } from "./writing/bus-access.ts";
import { demandRight } from "./writing/guard.ts";
import { asHardwareError } from "./writing/hardware-calls.ts";
import type { Writes } from "./writing/writes.ts";

interface RequestParts extends OwnerParts {
  readonly idempotency: Idempotency;
  readonly writes: Writes;
  readonly buses: BusAccess;
  readonly emergency: EmergencyStops;
}

/** What each request does is in the part that does it; here is who gets in, and when. */
export class OwnerRequests implements PinOwner {
  /** Nothing is granted or written before the ledger was rebuilt, nor after the stop. */
  isReady = false;
  readonly #parts: RequestParts;

  constructor(parts: RequestParts) {
    this.#parts = parts;
  }

  async describe(): Promise<OwnGpio> {
    this.#demandReady();
    const { hardware, registry, stops, limits } = this.#parts;
    const { boardMilliwatts } = limits;
    const asOf = this.#now().asOf;
    return describeOwn({ hardware, registry, stops: stops.all(), boardMilliwatts, asOf });
  }

  async list(
    ids: readonly ReservationId[] | undefined,
    { requester }: CallOrigin,
  ): Promise<readonly OwnedReservation[]> {
    this.#demandReady();
    const { registry } = this.#parts;
    const asked = ids === undefined ? registry.all() : ids.flatMap((id) => registry.get(id) ?? []);
    const shown = asked.filter(({ record: { id, namespace }, phase }) => {
      const may = (access: { verb: Verb; name?: string }) =>
        requester.refusal({ resource: "gpio", namespace, ...access }) === undefined;
      // It answers lists and looks at single ones alike.
      return phase !== "ended" && (may({ verb: "get", name: id }) || may({ verb: "list" }));
    });
    const look = await this.#look(shown);
    const now = this.#now();
    return shown
      .map((reservation) => viewOf(registry, reservation, now, look))
      .sort((one, other) => (one.record.id < other.record.id ? -1 : 1));
  }

  async reserve(request: OwnRequest, context: CallOrigin): Promise<OwnedReservation> {
    this.#demandReady();
    demandRight(context.requester, "create", request.namespace);
    const { idempotency, queue } = this.#parts;
    const reservation = await this.#reliably(
      idempotency.once(context, { operation: "reserve", request }, () =>
        queue.run(() => reserve(this.#parts, request, context)),
      ),
    );
    return this.#view(reservation);
  }

  async renew(id: ReservationId, renewal: Renewal, context: CallOrigin): Promise<Renewed> {
    this.#demandReady();
    const { idempotency } = this.#parts;
    return idempotency.once(context, { operation: "renew", id, renewal }, () =>
      renew(this.#parts, id, renewal, context),
    );
  }

  async transfer(id: ReservationId, terms: Transfer, context: CallOrigin): Promise<OwnedReservation> {
    this.#demandReady();
    const { idempotency, queue } = this.#parts;
    const request = { operation: "transfer", id, transfer: terms };
    const reservation = await idempotency.once(context, request, () =>
      queue.run(() => transfer(this.#parts, id, terms, context)),
    );
    return this.#view(reservation);
  }

  async release(id: ReservationId, options: ReleaseOptions, context: CallOrigin): Promise<void> {
    this.#demandReady();
    const { idempotency, queue } = this.#parts;
    await idempotency.once(context, { operation: "release", id, options }, () =>
      queue.run(() => release(this.#parts, id, options, context)),
    );
  }

  async write(writes: readonly PinWrite[], context: CallOrigin): Promise<readonly WriteResult[]> {
    this.#demandReady();
    const { idempotency, writes: pins } = this.#parts;
    const request = { operation: "write", writes };
    // A write that is refused now, as under an emergency stop, may pass when it is tried again.
    const isDone = (results: readonly WriteResult[]) => results.some((result) => !("error" in result));
    return this.#reliably(idempotency.once(context, request, () => pins.write(writes, context), isDone));
  }

  async i2c(id: ReservationId, transaction: I2cTransaction, context: CallOrigin): Promise<BusResult> {
    this.#demandReady();
    const { idempotency, buses } = this.#parts;
    const request = { operation: "i2c", id, transaction };
    return this.#reliably(idempotency.once(context, request, () => buses.i2c(id, transaction, context)));
  }

  async spi(id: ReservationId, transaction: SpiTransaction, context: CallOrigin): Promise<BusResult> {
    this.#demandReady();
    const { idempotency, buses } = this.#parts;
    const request = { operation: "spi", id, transaction };
    return this.#reliably(idempotency.once(context, request, () => buses.spi(id, transaction, context)));
  }

  async scan(bus: number, { requester }: CallOrigin): Promise<readonly number[]> {
    this.#demandReady();
    demand(requester, { verb: "create", resource: "gpio", namespace: { any: true } });
    return this.#parts.buses.scan(bus);
  }

  /**
   * Not behind the queue, nor refused before the ledger is there: it has to work when nothing else does. Nor is it ever
   * one that was done before: a stop under the same idempotency key may have been cleared since.
   */
  async stop(
    request: StopRequest,
    context: CallOrigin,
    ofMesh?: EmergencyStop,
  ): Promise<readonly EmergencyStop[]> {
    const { emergency, stops } = this.#parts;
    await emergency.set(request, context, ofMesh);
    return stops.of("node");
  }

  async clear(ids: readonly string[] | undefined, context: CallOrigin): Promise<readonly EmergencyStop[]> {
    this.#demandReady();
    const { idempotency, emergency, stops } = this.#parts;
    await idempotency.once(context, { operation: "clear", ids }, () => emergency.clear(ids, context));
    return stops.of("node");
  }

  #demandReady(): void {
    if (!this.isReady) throw new MeshError("UNAVAILABLE", "The pins of this node are not ready yet");
  }

  /** A caller who is told that outputs are stopped can rely on it, also when this process is killed in the next moment. */
  async #reliably<T>(work: Promise<T>): Promise<T> {
    const { emergency, stops } = this.#parts;
    try {
      return await work;
    } finally {
      if (stops.current !== undefined) await emergency.noted;
    }
  }

  async #look(reservations: readonly Reservation[]): Promise<Look> {
    try {
      return { levels: await this.#parts.pins.look(reservations), problem: undefined };
    } catch (error) {
      return { levels: new Map(), problem: asHardwareError(error) };
    }
  }

  #view(reservation: Reservation): OwnedReservation {
    return viewOf(this.#parts.registry, reservation, this.#now());
  }

  #now(): { readonly uptimeMs: number; readonly asOf: string } {
    const { machineTime, clock } = this.#parts;
    return { uptimeMs: machineTime.uptimeMs(), asOf: new Date(clock.now()).toISOString() };
  }
}
