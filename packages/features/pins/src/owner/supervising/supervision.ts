import type {
  GuardEvent,
  OutputGuard,
  OutputTerms,
  SafeTarget,
  SupervisedOutputs,
} from "@pi-controller/hardware";
import type { ReservationId } from "@pi-controller/hardware/schemas";
import { Emitter, SingleTimer, sleep, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { BaseParts } from "../base-parts.ts";
import type { Reservation } from "../reservation.ts";
import type { Situation } from "../stopping/safe-state.ts";
import { type Departure, deadlineOfDevice, deadlineOfLease, noteOf, termsIn } from "./deadlines.ts";
import { isNote, Notes } from "./notes.ts";
import { safeTargetOf } from "./safe-target.ts";

const RENEW_EVERY_MS = 1_000;
/** Less than a mesh-wide stop waits for each node. */
const CONFIRM_WITHIN_MS = 1_200;
const CONFIRM_POLL_MS = 50;
/** The terms of a device's output that is in its safe state, and has nothing to pass on. */
const RESTING: OutputTerms = { isOn: false, untilMs: Infinity, unattendedMs: 0 };

type RemoteOutput = Parameters<SupervisedOutputs["observeHalts"]>[0];
type TripListener = Parameters<SupervisedOutputs["observeTrips"]>[0];

interface Parts
  extends Pick<
    BaseParts,
    "clock" | "events" | "hardware" | "logger" | "machineTime" | "onError" | "registry"
  > {
  readonly stops: Pick<BaseParts["stops"], "current" | "onHalt" | "refusal">;
  /** Brings the drivers in line with a pin that the guard has made safe, which ends in `onSafe`. */
  readonly followGuard: (reservation: Reservation) => void;
}

interface Watched {
  target: SafeTarget;
  /** Undefined for a program's pin. */
  terms: OutputTerms | undefined;
  dueMs: number;
  /** The guard has made it safe, and the drivers have yet to follow. */
  isTripped: boolean;
}

/** Keeps the guard informed of this node's outputs, acts on its trips, and passes outputs from one peer to the next. */
export class Supervision implements SupervisedOutputs {
  readonly notes: Notes;
  rightsToTake: SupervisedOutputs["rightsToTake"] = () => undefined;
  readonly #parts: Parts;
  readonly #watched = new Map<Reservation, Watched>();
  readonly #trips: Emitter<Parameters<TripListener>[0]>;
  readonly #halts: Emitter<void>;
  readonly #remote = new Set<RemoteOutput>();
  readonly #renewal: SingleTimer;
  /** The inherited outputs whose trips have been reported. */
  readonly #reported = new Set<ReservationId>();
  #guard: OutputGuard | undefined;
  #unobserve: Unsubscribe | undefined;
  #departure: Departure | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.notes = new Notes(parts.clock);
    this.#trips = new Emitter((error) =>
      parts.onError(error, "A device failed to handle a trip of the output guard"),
    );
    this.#halts = new Emitter((error) => parts.onError(error, "A device failed to handle an emergency stop"));
    this.#renewal = new SingleTimer(parts.clock, () => this.#renew());
  }

  start(): void {
    this.#guard = this.#parts.hardware.guard;
    this.notes.start(this.#guard, this.#parts.machineTime.uptimeMs());
    this.#unobserve = this.#guard?.observe((event) => this.#onEvent(event));
    const problem = this.#guard?.problem ?? null;
    if (problem !== null) this.#onEvent({ type: "failed", problem });
  }

  /** The guard keeps the deadlines that it has. */
  stop(): void {
    this.notes.flush();
    this.#unobserve?.();
    this.#renewal.cancel();
    this.#guard = undefined;
  }

  /** Has the guard make some of the previous peer's outputs safe, and forget them. */
  discardInherited(matches: (id: ReservationId) => boolean): void {
    for (const id of this.#inheritedIds().filter(matches)) this.#guard?.discard(id);
    if (this.#inheritedIds().every((id) => this.#inherited(id)?.terms === undefined))
      this.notes.forgetInherited();
  }

  /** Sets the deadlines that apply however the process ends from now on. */
  depart({ comesBack }: Pick<Departure, "comesBack">): void {
    if (this.#departure?.comesBack === comesBack) return;
    this.#departure = { comesBack, sinceMs: this.#parts.machineTime.uptimeMs() };
    if (!comesBack) this.notes.discard();
    for (const reservation of this.#watched.keys()) this.update(reservation);
  }

  /** Whether the guard will look after a device's output until the next peer does. */
  canHandOver(reservation: Reservation): boolean {
    if (this.#guard?.problem !== null) return false;
    return this.#watched.get(reservation)?.terms?.memo !== undefined || this.isInherited(reservation);
  }

  /** Whether a device's output has to stay as the previous peer left it. */
  isInherited({ id }: Reservation): boolean {
    return this.#memoOf(id) !== undefined;
  }

  memos(): ReadonlyMap<ReservationId, unknown> {
    const ids = this.#inheritedIds();
    return new Map(ids.map((id) => [id, this.#memoOf(id)] as const).filter(([, memo]) => memo !== undefined));
  }

  stopRefusal({ ignoresPause } = { ignoresPause: false }): MeshError | undefined {
    const { stops } = this.#parts;
    return ignoresPause && stops.current === undefined ? undefined : stops.refusal();
  }

  observeHalts(output: RemoteOutput): Unsubscribe {
    this.#parts.stops.onHalt ??= () => this.#halts.emit();
    const unobserve = this.#halts.on(() => output.onHalt());
    this.#remote.add(output);
    return () => {
      this.#remote.delete(output);
      unobserve();
    };
  }

  /** Waits briefly for the outputs without a pin to confirm a stop. @returns the names of those that have not */
  async awaitRemoteOutputs(): Promise<string[]> {
    const { clock } = this.#parts;
    const untilMs = clock.monotonic() + CONFIRM_WITHIN_MS;
    for (;;) {
      const names = [...this.#remote].flatMap((output) => output.unconfirmed() ?? []);
      if (names.length === 0 || clock.monotonic() >= untilMs) return names;
      await sleep(clock, CONFIRM_POLL_MS);
    }
  }

  observeTrips(listener: TripListener): Unsubscribe {
    return this.#trips.on(listener);
  }

  setTerms(id: ReservationId, terms: OutputTerms): void {
    const reservation = this.#parts.registry.get(id);
    if (reservation?.phase !== "held") return;
    if (!this.#watched.has(reservation)) this.#begin(reservation);
    const watched = this.#watched.get(reservation);
    if (watched === undefined) return;
    this.#tripIfDue(reservation, watched);
    if (watched.isTripped) return;
    // The next peer must not adopt a command without the note of the rule that is going to end it.
    if (terms.memo !== undefined) this.notes.flush();
    watched.terms = terms;
    this.#send(reservation, watched);
    this.notes.beginSending();
  }

  /** Call when a pin is set up, or its signal changes. */
  watch(reservation: Reservation): void {
    if (this.#guard === undefined) return;
    const target = safeTargetOf(reservation);
    if (target === undefined) return this.#forget(reservation);
    const watched = this.#watched.get(reservation) ?? this.#begin(reservation);
    if (watched === undefined) return;
    watched.target = target;
    this.update(reservation);
  }

  /** Call when a reservation's deadline may have changed. */
  update(reservation: Reservation): void {
    const watched = this.#watched.get(reservation);
    if (watched === undefined) return;
    this.#tripIfDue(reservation, watched);
    if (!watched.isTripped) this.#send(reservation, watched);
  }

  /** Like `update`, for the pins of all programs. It also drops the reservations that were given up without being safe. */
  updateLeases(): void {
    for (const [reservation, { dueMs, terms }] of this.#watched) {
      if (this.#parts.registry.get(reservation.id) !== reservation) this.#forget(reservation);
      else if (terms === undefined && deadlineOfLease(reservation, this.#departure).dueMs !== dueMs)
        this.update(reservation);
    }
  }

  /** Why a pin must not be written at the moment, if so. */
  refusal(reservation: Reservation): MeshError | undefined {
    if (this.#watched.get(reservation)?.isTripped !== true) return undefined;
    return new MeshError(
      "FAILED_PRECONDITION",
      "The output guard has switched it off, because the peer had stalled",
    );
  }

  /** The drivers have put a pin into its safe state, and nothing has been written since. */
  onSafe(reservation: Reservation, situation: Situation): void {
    if (situation === "ended") return this.#forget(reservation);
    const watched = this.#watched.get(reservation) ?? this.#begin(reservation);
    if (watched === undefined) return;
    this.#guard?.acknowledge(reservation.id);
    watched.isTripped = false;
    watched.terms &&= RESTING;
    this.#send(reservation, watched);
  }

  #begin(reservation: Reservation): Watched | undefined {
    const target = safeTargetOf(reservation);
    if (this.#guard === undefined || target === undefined) return undefined;
    const inherited = this.#inherited(reservation.id);
    if (inherited?.isDue === true) {
      this.#reportInherited(reservation);
      this.#guard.acknowledge(reservation.id);
    }
    const watched = {
      target,
      terms: reservation.isOfDevice ? RESTING : undefined,
      dueMs: Infinity,
      isTripped: false,
    };
    this.#watched.set(reservation, watched);
    return watched;
  }

  #forget(reservation: Reservation): void {
    this.#watched.delete(reservation);
    this.#guard?.forget(reservation.id);
  }

  #send(reservation: Reservation, watched: Watched): void {
    if (this.#guard === undefined) return;
    const { target, terms } = watched;
    const deadline =
      terms === undefined
        ? deadlineOfLease(reservation, this.#departure)
        : deadlineOfDevice(terms, this.#departure, this.#parts.machineTime.uptimeMs());
    watched.dueMs = deadline.dueMs;
    this.#guard.watch(reservation.id, {
      ...deadline,
      target,
      note: terms === undefined ? "" : noteOf(terms),
    });
    if (terms?.isOn === true && terms.unattendedMs !== Infinity) this.#renewal.ensure(RENEW_EVERY_MS);
  }

  #renew(): void {
    for (const [reservation, { terms }] of this.#watched) if (terms?.isOn === true) this.update(reservation);
  }

  #onEvent(event: GuardEvent): void {
    const { events, logger, registry } = this.#parts;
    if (event.type === "failed") {
      logger.error(
        { problem: event.problem },
        "The output guard is not working: outputs stay on if this peer fails",
      );
      events.emit("gpio.guard.failed", { problem: event.problem }, undefined);
      return;
    }
    const reservation = registry.get(event.name);
    if (reservation === undefined) return;
    const watched = this.#watched.get(reservation);
    if (watched === undefined) this.#reportInherited(reservation);
    else this.#trip(reservation, watched);
  }

  /** After a stall, timers fire before the guard's report is read. Both processes have the same clock. */
  #tripIfDue(reservation: Reservation, watched: Watched): void {
    if (watched.dueMs <= this.#parts.machineTime.uptimeMs()) this.#trip(reservation, watched);
  }

  #trip(reservation: Reservation, watched: Watched): void {
    const { dueMs, isTripped, terms } = watched;
    const { id, phase } = reservation;
    if (isTripped || phase === "ended") return;
    const nowMs = this.#parts.machineTime.uptimeMs();
    const isSafeAlready = terms === undefined ? reservation.pin.isStopped : !terms.isOn;
    if (isSafeAlready) {
      this.#guard?.acknowledge(id);
      if (dueMs > nowMs) this.#send(reservation, watched);
      return;
    }
    if (terms !== undefined && terms.untilMs <= Math.min(dueMs, nowMs)) {
      this.#guard?.acknowledge(id);
      this.#trips.emit({ id, cause: "time-limit" });
      return;
    }
    watched.isTripped = true;
    this.#trips.emit({ id, cause: "stall" });
    this.#parts.followGuard(reservation);
    if (terms !== undefined) this.#report(reservation, "the peer had stalled");
  }

  #reportInherited(reservation: Reservation): void {
    const { isAbandoned = false, terms } = this.#inherited(reservation.id) ?? {};
    if (!isAbandoned || terms?.isOn !== true || this.#reported.has(reservation.id)) return;
    this.#reported.add(reservation.id);
    this.#report(reservation, "the peer was not running");
  }

  #report({ record: { name, resource } }: Reservation, cause: string): void {
    this.#parts.logger.warn(
      { resource, device: name },
      `The output guard has switched an output off, because ${cause}`,
    );
    this.#parts.events.emit("gpio.guard.tripped", { resource, name: name ?? null, cause }, undefined);
  }

  #inheritedIds(): ReservationId[] {
    return [...(this.#guard?.inherited.keys() ?? [])].filter((name) => !isNote(name));
  }

  #memoOf(id: ReservationId): unknown {
    const inherited = this.#inherited(id);
    return inherited?.isAbandoned === false ? inherited.terms?.memo : undefined;
  }

  /** An output is abandoned if it has tripped for lack of a peer, and not at its time limit. */
  #inherited(
    id: ReservationId,
  ): { terms: OutputTerms | undefined; isDue: boolean; isAbandoned: boolean } | undefined {
    const watch = this.#guard?.inherited.get(id);
    if (watch === undefined) return undefined;
    const terms = termsIn(watch.note);
    const isDue = watch.dueMs <= this.#parts.machineTime.uptimeMs();
    return { terms, isDue, isAbandoned: isDue && watch.dueMs < (terms?.untilMs ?? Infinity) };
  }
}
