import type {
  BusResult,
  EmergencyStop,
  FencingToken,
  I2cTransaction,
  Observed,
  ReservationId,
  SpiTransaction,
} from "@pi-controller/hardware/schemas";
import { type CallOrigin, demand, Idempotency } from "@pi-controller/procedures";
import { MeshError, type Verb } from "@pi-controller/schema";
import type { ModeChange, Renewal, Renewed } from "../contract/schemas/reservations.ts";
import type { StopRequest } from "../contract/schemas/safety.ts";
import { reserve } from "./granting/granting.ts";
import { changeMode } from "./granting/mode-change.ts";
import type { OwnRequest } from "./granting/own-request.ts";
import { release, rename, renew, transfer } from "./leases/handover.ts";
import type { OwnerParts } from "./parts.ts";
import type {
  AmendmentRequest,
  NewName,
  OwnedReservation,
  OwnGpio,
  OwnTransfer,
  PinOwner,
  PinWrite,
  ReleaseOptions,
  WriteResult,
} from "./pin-owner.ts";
import { withFreeLevels } from "./reporting/free-levels.ts";
import { describeOwn, type Look, observedOf, viewOf } from "./reporting/views.ts";
import type { Reservation } from "./reservation.ts";
import type { EmergencyStops } from "./stopping/emergency-stops.ts";
import { busAccess } from "./writing/bus-access.ts";
import { demandHeld, demandReadable, demandRight } from "./writing/guard.ts";
import { asHardwareError } from "./writing/hardware-calls.ts";
import type { Writes } from "./writing/writes.ts";

interface RequestParts extends OwnerParts {
  readonly writes: Writes;
  readonly emergency: EmergencyStops;
  /** False until the ledger has been rebuilt, and after the service has stopped. */
  readonly isReady: () => boolean;
}

/** The entry point for requests to this node's pins. It checks readiness and rights, and handles idempotency and ordering. */
export class OwnerRequests implements PinOwner {
  readonly #parts: RequestParts;
  readonly #idempotency: Idempotency;
  readonly #buses: ReturnType<typeof busAccess>;

  constructor(parts: RequestParts) {
    this.#parts = parts;
    this.#idempotency = new Idempotency({ clock: parts.clock });
    this.#buses = busAccess(parts, () => this.#demandReady());
  }

  async describe(levels: readonly number[] = []): Promise<OwnGpio> {
    const { hardware, limits, registry, stops } = this.#parts;
    const overlays = (await this.#parts.overlays?.()) ?? [];
    this.#demandReady();
    const { boardMilliwatts } = limits;
    const { lastStopMs } = stops;
    const outputs = registry.all().flatMap(({ isDriven, record }) => (isDriven ? record : []));
    const own = describeOwn({
      hardware,
      overlays,
      registry,
      stops: stops.all(),
      boardMilliwatts,
      asOf: this.#now().asOf,
    });
    return {
      ...own,
      ...(levels.length > 0 && { header: await withFreeLevels(this.#parts, own, levels) }),
      ...(stops.current && { stoppedPrograms: stops.stoppedPrograms(outputs) }),
      ...(lastStopMs !== undefined && { lastStopAt: new Date(lastStopMs).toISOString() }),
    };
  }

  async list(
    ids: readonly ReservationId[] | undefined,
    { requester }: CallOrigin,
  ): Promise<readonly OwnedReservation[]> {
    const { registry } = this.#parts;
    this.#demandReady();
    const asked = ids === undefined ? registry.all() : ids.flatMap((id) => registry.get(id) ?? []);
    const shown = asked.filter(({ record: { id, namespace, safeTransaction }, phase, pin }) => {
      // A device that is still not safe stays visible by its id, so that somebody can release it by force.
      const isStuck = ids !== undefined && safeTransaction !== undefined && pin.fault !== null;
      const may = (access: { verb: Verb; name?: string }) =>
        requester.refusal({ resource: "gpio", namespace, ...access }) === undefined;
      // This method serves both `list` and `get` requests.
      return (phase !== "ended" || isStuck) && (may({ verb: "get", name: id }) || may({ verb: "list" }));
    });
    const reading = await this.#readLevels(shown);
    const at = this.#now();
    return shown
      .map((reservation) => viewOf(registry, reservation, at, reading))
      .sort((one, other) => (one.record.id < other.record.id ? -1 : 1));
  }

  async reserve(request: OwnRequest, context: CallOrigin): Promise<OwnedReservation> {
    const { halts } = this.#parts.stops;
    this.#demandReady();
    demandRight(context.requester, "create", request.namespace);
    const reservation = await this.#afterStopIsStored(
      this.#idempotency.once(context, { operation: "reserve", request }, () =>
        this.#inTurn(context, () => reserve(this.#parts, request, context, halts)),
      ),
    );
    return this.#view(reservation);
  }

  async renew(id: ReservationId, renewal: Renewal, context: CallOrigin): Promise<Renewed> {
    this.#demandReady();
    return this.#idempotency.once(context, { operation: "renew", id, renewal }, () =>
      renew(this.#parts, id, renewal, context),
    );
  }

  async setMode(id: ReservationId, change: ModeChange, context: CallOrigin): Promise<OwnedReservation> {
    const { halts } = this.#parts.stops;
    this.#demandReady();
    const reservation = await this.#afterStopIsStored(
      this.#idempotency.once(context, { operation: "set-mode", id, change }, () =>
        this.#inTurn(context, () => changeMode(this.#parts, id, change, context, halts)),
      ),
    );
    const reading = await this.#readLevels([reservation]);
    return viewOf(this.#parts.registry, reservation, this.#now(), reading);
  }

  /** Needs no idempotency key, because a repeat changes nothing. */
  async amend(request: AmendmentRequest, context: CallOrigin): Promise<OwnedReservation> {
    const { halts } = this.#parts.stops;
    const { amend } = await import("./granting/amendment.ts");
    this.#demandReady();
    const reservation = await this.#afterStopIsStored(
      this.#inTurn(context, () => amend(this.#parts, request, context, halts)),
    );
    const reading = await this.#readLevels([reservation]);
    return viewOf(this.#parts.registry, reservation, this.#now(), reading);
  }

  async transfer(id: ReservationId, terms: OwnTransfer, context: CallOrigin): Promise<OwnedReservation> {
    this.#demandReady();
    const request = { operation: "transfer", id, transfer: terms };
    const reservation = await this.#idempotency.once(context, request, () =>
      this.#inTurn(context, () => transfer(this.#parts, id, terms, context)),
    );
    return this.#view(reservation);
  }

  async rename(id: ReservationId, to: NewName, context: CallOrigin): Promise<void> {
    this.#demandReady();
    await this.#parts.queue.run(() => rename(this.#parts, id, to, context));
  }

  async makeSafe(id: ReservationId, token: FencingToken, context: CallOrigin): Promise<void> {
    const { onUnfinished, safety } = this.#parts;
    this.#demandReady();
    const reservation = demandHeld(this.#parts, id, token, context);
    if (reservation.line !== null && reservation.record.onExpire === "hold") return;
    if ((await safety.makeSafe([reservation], "stopped")).length > 0) onUnfinished();
  }

  async stopKeeping(id: ReservationId, token: FencingToken, context: CallOrigin): Promise<void> {
    this.#demandReady();
    await this.#parts.queue.run(async () => {
      const reservation = demandHeld(this.#parts, id, token, context);
      reservation.kept = null;
      await this.#parts.records.change([reservation], (record) => ({
        ...record,
        keep: false,
        desired: null,
      }));
    });
  }

  async release(id: ReservationId, options: ReleaseOptions, context: CallOrigin): Promise<void> {
    this.#demandReady();
    await this.#idempotency.once(context, { operation: "release", id, options }, () =>
      release(this.#parts, id, options, context),
    );
  }

  async read(ids: readonly ReservationId[], { requester }: CallOrigin): Promise<readonly Observed[]> {
    const { pins, registry } = this.#parts;
    this.#demandReady();
    const reservations = ids.map((id) => demandReadable(registry, id, requester));
    const levels = await pins.look(reservations).catch((error: unknown) => {
      throw asHardwareError(error);
    });
    return reservations.map((reservation) => observedOf(reservation, { levels, problem: undefined }));
  }

  async write(writes: readonly PinWrite[], context: CallOrigin): Promise<readonly WriteResult[]> {
    this.#demandReady();
    context.beginChange?.();
    const request = { operation: "write", writes };
    // A write that is refused now, as under an emergency stop, may pass when it is tried again.
    const isDone = (results: readonly WriteResult[]) => results.some((result) => !("error" in result));
    return this.#afterStopIsStored(
      this.#idempotency.once(context, request, () => this.#parts.writes.write(writes, context), isDone),
    );
  }

  async i2c(id: ReservationId, transaction: I2cTransaction, context: CallOrigin): Promise<BusResult> {
    this.#demandReady();
    const request = { operation: "i2c", id, transaction };
    return this.#afterStopIsStored(
      this.#idempotency.once(context, request, () => this.#buses.i2c(id, transaction, context)),
    );
  }

  async spi(id: ReservationId, transaction: SpiTransaction, context: CallOrigin): Promise<BusResult> {
    this.#demandReady();
    const request = { operation: "spi", id, transaction };
    return this.#afterStopIsStored(
      this.#idempotency.once(context, request, () => this.#buses.spi(id, transaction, context)),
    );
  }

  async scan(bus: number, context: CallOrigin, only?: number): Promise<readonly number[]> {
    this.#demandReady();
    demand(context.requester, { verb: "create", resource: "gpio", namespace: { any: true } });
    return this.#buses.scan(bus, context, only);
  }

  /**
   * Bypasses the queue and the readiness check, because it has to work when nothing else does. It also ignores idempotency
   * keys, because an earlier stop with the same key may have been cleared since.
   */
  async stop(request: StopRequest, context: CallOrigin): ReturnType<PinOwner["stop"]> {
    const { emergency, stops } = this.#parts;
    const problems = await emergency.set(request, context);
    return { stops: stops.of("node"), problems };
  }

  async clear(ids: readonly string[] | undefined, context: CallOrigin): Promise<readonly EmergencyStop[]> {
    const { emergency, stops } = this.#parts;
    this.#demandReady();
    context.beginChange?.();
    await this.#idempotency.once(context, { operation: "clear", ids }, () => emergency.clear(ids, context));
    return stops.of("node");
  }

  /** Queues a change, which is dropped if its caller gives up meanwhile. */
  #inTurn<T>({ beginChange }: CallOrigin, change: () => Promise<T>): Promise<T> {
    return this.#parts.queue.run(() => {
      beginChange?.();
      return change();
    });
  }

  #demandReady(): void {
    const { isReady } = this.#parts;
    if (!isReady()) throw new MeshError("UNAVAILABLE", "The pins of this node are not ready yet");
  }

  /** Delays the result until an emergency stop is on the disk, so that a caller who is told of one can rely on it after a power cut. */
  async #afterStopIsStored<T>(work: Promise<T>): Promise<T> {
    const { emergency, stops } = this.#parts;
    try {
      return await work;
    } finally {
      if (stops.current !== undefined) await emergency.noted;
    }
  }

  async #readLevels(reservations: readonly Reservation[]): Promise<Look> {
    const { pins } = this.#parts;
    try {
      return { levels: await pins.look(reservations), problem: undefined };
    } catch (error) {
      return { levels: new Map(), problem: asHardwareError(error) };
    }
  }

  #view(reservation: Reservation): OwnedReservation {
    const { registry } = this.#parts;
    return viewOf(registry, reservation, this.#now());
  }

  #now(): { readonly uptimeMs: number; readonly asOf: string } {
    const { clock, machineTime } = this.#parts;
    return { uptimeMs: machineTime.uptimeMs(), asOf: new Date(clock.now()).toISOString() };
  }
}
