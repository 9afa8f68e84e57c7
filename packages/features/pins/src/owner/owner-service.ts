import { CATCH_UP_AFTER_BOOT, type CatchUpLimits } from "@pi-controller/document";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import type { LineFault, SupervisedOutputs } from "@pi-controller/hardware";
import type { EmergencyStop } from "@pi-controller/hardware/schemas";
import { within } from "@pi-controller/procedures";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { AlarmKind } from "./components.ts";
import type { Expiry } from "./leases/expiry.ts";
import type { LeaseFile, Leases } from "./leases/lease-file.ts";
import { endStolen } from "./leases/thefts.ts";
import { OwnerRequests } from "./owner-requests.ts";
import type { OwnerParts } from "./parts.ts";
import type { PinOwner, StopOutcome } from "./pin-owner.ts";
import { recordReconciler } from "./records/record-reconciler.ts";
import type { ChangeFeed } from "./reporting/change-ring.ts";
import type { Reservation } from "./reservation.ts";
import { OldCardRecovery } from "./restoring/old-card.ts";
import type { Repairs } from "./restoring/repairs.ts";
import { findGranted } from "./restoring/restoring.ts";
import type { StandingStop } from "./stopping/active-stops.ts";
import { EmergencyStops } from "./stopping/emergency-stops.ts";
import { beginShutdown, keepSignals, releaseOutputs } from "./stopping/shutdown.ts";
import { desiredWatch } from "./writing/desired-watch.ts";
import { Writes } from "./writing/writes.ts";

/** The longest that a start waits for a measurement or for the disk. */
const START_TIMEOUT_MS = 5_000;
/**
 * How long outputs wait for other nodes to report a stop. The first dial can take three seconds to begin. A network that
 * is down at a mere restart of the peer is not about to come up.
 */
const CATCH_UP_AFTER_RESTART: CatchUpLimits = { networkMs: 0, answerMs: 8_000 };
/** How long a stop waits for work in progress; enough for a healthy disk. */
const STOP_TIMEOUT_MS = 5_000;

interface OwnerServiceParts extends OwnerParts {
  readonly feed: ChangeFeed;
  readonly leases: LeaseFile;
  readonly expiry: Expiry;
  readonly newStopId: () => string;
  readonly repairs: Repairs;
}

export interface PinFaults {
  /** Why no pin can be used. */
  readonly drivers?: string | undefined;
  /** Why the output guard does not work. */
  readonly guard?: string | undefined;
  readonly reservations?: readonly Reservation[];
}

/** Starts and stops the owner of this node's pins. */
export class OwnerService implements Service {
  readonly name = "pin-owner";
  /** Handles requests. They fail as UNAVAILABLE before the start and after the stop. */
  readonly owner: PinOwner;
  readonly changes: ChangeFeed;
  /** Usable as soon as `start` has been called. */
  readonly outputs: SupervisedOutputs;
  readonly #parts: OwnerServiceParts;
  readonly #emergency: EmergencyStops;
  readonly #oldCard: OldCardRecovery;
  readonly #desired: ReturnType<typeof desiredWatch>;
  readonly #subscriptions = new Subscriptions();
  #isStarted = false;
  #isRestored = false;
  #isReady = false;

  constructor(parts: OwnerServiceParts) {
    const writes = new Writes(parts);
    this.#parts = parts;
    this.#emergency = new EmergencyStops(parts);
    this.#oldCard = new OldCardRecovery(parts, this.#emergency);
    this.#desired = desiredWatch(parts, writes);
    this.owner = new OwnerRequests({
      ...parts,
      writes,
      emergency: this.#emergency,
      isReady: () => this.#isReady,
    });
    this.changes = parts.feed;
    this.outputs = parts.supervision;
  }

  /**
   * Drives safe states first. It learns of emergency stops and of an old card before any output leaves its safe state, and
   * restores all reservations before it accepts requests.
   */
  async start(signal: AbortSignal): Promise<void> {
    const { changes, expiry, hardware, machineTime, notes, onError, queue, registry, stops, supervision } =
      this.#parts;
    signal.throwIfAborted();
    const reconciler = recordReconciler(this.#parts);
    this.#isStarted = true;
    supervision.start();
    const snapshot = await this.#loadLeases();
    signal.throwIfAborted();
    this.#subscriptions.add(hardware.gpio.observe((edges) => changes.edges(edges)));
    this.#subscriptions.add(hardware.gpio.observeFaults?.((fault) => this.#onLineFault(fault)) ?? (() => {}));
    const limits = snapshot?.bootId === machineTime.bootId ? CATCH_UP_AFTER_RESTART : CATCH_UP_AFTER_BOOT;
    let checking: Promise<void> | undefined;
    const check = () => (checking ??= this.#checkWithMesh(limits, signal));
    // A stop puts the outputs into their safe states without a wait, but the mesh may have cleared it since.
    const loadingStops = this.#loadStops(snapshot);
    await reconciler.start(snapshot, async () => {
      const isStopped = await loadingStops;
      signal.throwIfAborted();
      if (!isStopped) await check();
    });
    await hardware.gpio.dropInherited?.(registry.driven().flatMap(({ line }) => line ?? []));
    const mayResume = (await loadingStops) && stops.of("node").length === 0 && registry.driven().length > 0;
    if (mayResume || this.#parts.checkCard?.().isUnconfirmedCopy === true) {
      await check();
      // No holder could feed a watchdog meanwhile.
      for (const reservation of registry.all()) reservation.lastWriteMs = machineTime.uptimeMs();
    }
    this.#isRestored = true;
    signal.throwIfAborted();
    this.#subscriptions.add(reconciler.observe());
    this.#isReady = true;
    expiry.start();
    this.#emergency.start(this.#subscriptions);
    this.#desired.start();
    this.#watchThefts();
    queue
      .always(this.#parts.onFreed)
      .catch((error: unknown) => onError(error, "Failed to grant pins to queued requests"));
    await notes.now();
  }

  /**
   * Use this instead of `start` and `stop` on a node that may not use its pins. It puts granted outputs into their safe states,
   * since they would float after a boot.
   */
  async makeSafe(signal: AbortSignal): Promise<void> {
    const { stored, supervision } = this.#parts;
    signal.throwIfAborted();
    this.#isStarted = true;
    supervision.start();
    const snapshot = await this.#loadLeases();
    stored.read();
    const granted = [...stored.reservations.values()].map(({ record }) => record);
    findGranted(this.#parts, granted, snapshot);
    await this.stop();
  }

  /** Call it as soon as the peer begins to stop; see `beginShutdown`. */
  beforeStop({ comesBack }: { readonly comesBack: boolean }): void {
    beginShutdown(this.#parts, comesBack);
  }

  /**
   * Gives up the pins; see `releaseOutputs`. Their leases continue.
   *
   * @param options.comesBack the peer is only restarting
   */
  async stop({ comesBack = false } = {}): Promise<void> {
    const { calls, clock, expiry, leases, notes, onError, queue, repairs, supervision } = this.#parts;
    if (!this.#isStarted) return;
    this.#isStarted = false;
    this.#isReady = false;
    this.#subscriptions.end();
    supervision.depart({ comesBack });
    expiry.stop();
    repairs.stop();
    try {
      const inFlight = Promise.all([this.#desired.stop(), queue.always(() => this.#parts.modes.stop())]);
      await within(clock, STOP_TIMEOUT_MS, "Finishing pending pin operations", inFlight);
    } catch (error) {
      onError(error, "Shutting down without waiting for pending pin operations");
    }
    const staying = await releaseOutputs(this.#parts, comesBack);
    // A partly restored state must not overwrite the lease file.
    if (this.#isRestored) await notes.now();
    else notes.cancel();
    await leases.close();
    await keepSignals(this.#parts, staying);
    calls.stop();
  }

  /**
   * Puts outputs into their safe states and refuses to drive them until `resume`, for a machine that is about to go down.
   * Unlike an emergency stop it is not stored: leases and kept values are restored at the next start as usual.
   *
   * @param reason the message with which writes are refused
   * @throws MeshError FAILED_PRECONDITION naming the pins that did not obey; the outputs are paused nevertheless
   */
  async pause(reason: string): Promise<void> {
    const { onUnfinished, registry, safety, stops } = this.#parts;
    stops.pause(reason);
    const unsafe = await safety.makeSafe(registry.driven(), "stopped");
    if (unsafe.length === 0) return;
    onUnfinished();
    const pins = unsafe.map(({ record }) => record.resource).join(", ");
    throw new MeshError("FAILED_PRECONDITION", `These pins did not reach their safe state: ${pins}`);
  }

  /** Ends a pause. Outputs stay in their safe states until they are written again. */
  resume(): void {
    const { enqueue, onFreed, stops } = this.#parts;
    stops.resume();
    enqueue(onFreed);
  }

  /**
   * Acts on a copy that has arrived after the start, and puts all results of an old card on the disk.
   *
   * @throws as `Records`
   */
  async settleOldCard(copy?: NewerCopy): Promise<void> {
    if (copy !== undefined) await this.#oldCard.apply(copy);
    await this.#parts.queue.always(() => this.#oldCard.save());
  }

  /** Reports that a hardware alarm began or ended. The policy decides what happens to outputs. */
  onAlarm(kind: AlarmKind, on: boolean): void {
    this.#emergency.onAlarm(kind, on);
  }

  /** See `EmergencyStops.obey`. */
  obeyStop(stop: EmergencyStop): Promise<StopOutcome | undefined> {
    return this.#emergency.obey(stop);
  }

  /** This node's own active stops. On a full disk, its document may still have cleared ones. */
  ownStops(): readonly EmergencyStop[] {
    return this.#parts.stops.of("node");
  }

  /** See `ActiveStops.unpublished`. */
  unpublishedStops(): readonly StandingStop[] {
    return this.#parts.stops.unpublished();
  }

  faults(): PinFaults {
    const { hardware, registry } = this.#parts;
    return {
      guard: hardware.guard?.problem ?? undefined,
      reservations: registry.all().filter(({ pin }) => pin.fault !== null),
    };
  }

  stoppedFor(): readonly AlarmKind[] {
    return this.#emergency.stoppedFor();
  }

  #watchThefts(): void {
    const { thefts } = this.#parts;
    if (thefts === undefined) return;
    this.#subscriptions.add(thefts.observe(() => endStolen(this.#parts)));
    endStolen(this.#parts);
  }

  #onLineFault({ lines, problem }: LineFault): void {
    const { changes, onFault, registry } = this.#parts;
    for (const reservation of lines.flatMap((line) => registry.atLine(line) ?? [])) {
      const { pin } = reservation;
      if (problem !== null) {
        onFault(reservation, problem);
        changes.failed(reservation, problem.message);
      } else if (pin.use !== "none") {
        pin.fault = null;
        // Tells those who saw the fault that it is over.
        changes.driven(reservation, pin.use === "output" && !pin.isStopped ? "write" : "safe");
      }
    }
  }

  /** Reads the stored stops, and sets one for an alarm of the board. @returns whether outputs are stopped */
  async #loadStops(snapshot: Leases | undefined): Promise<boolean> {
    const { settings, stops } = this.#parts;
    await this.#checkSettings();
    settings.read();
    settings.resumeClearings(snapshot?.clearings ?? []);
    stops.open(snapshot?.stops ?? [], snapshot?.lastStopMs, snapshot?.withdrawnStops);
    if (this.#emergency.heedsAlarms) {
      const alarms = await this.#withStartTimeout("Measuring this machine", this.#parts.alarms());
      for (const kind of alarms ?? []) this.#emergency.onAlarm(kind, true);
    }
    return stops.current !== undefined;
  }

  async #checkSettings(): Promise<void> {
    const { pinLimits, settings } = this.#parts;
    await this.#withStartTimeout(
      "Checking the mesh-wide settings",
      Promise.all([settings.settled(), pinLimits.settled()]),
    );
  }

  async #checkWithMesh(limits: CatchUpLimits, signal: AbortSignal): Promise<void> {
    await this.#learnOfStops(limits, signal);
    const { isUnconfirmedCopy = false, newerCopy } = this.#parts.checkCard?.() ?? {};
    if (isUnconfirmedCopy) this.#oldCard.stopOutputs();
    if (newerCopy !== undefined) await this.#oldCard.apply(newerCopy);
  }

  /** Finds out whether all outputs were stopped while this node was off. */
  async #learnOfStops(limits: CatchUpLimits, signal: AbortSignal): Promise<void> {
    const { logger, settings, stops } = this.#parts;
    if (this.#parts.catchUp === undefined) return;
    if (!(await this.#parts.catchUp(limits, signal))) {
      logger.warn(
        { ...limits },
        "No other node answered: restoring outputs without checking for a mesh-wide stop",
      );
    }
    await this.#checkSettings();
    stops.look();
    stops.wasMissed = settings.lastReportedStopMs !== undefined && stops.current === undefined;
    if (stops.wasMissed)
      logger.warn(
        {},
        "A mesh-wide emergency stop occurred while this node was off: its outputs stay in their safe states",
      );
  }

  /** @returns undefined if the work fails or takes too long; the start continues without it */
  async #withStartTimeout<T>(what: string, work: Promise<T>): Promise<T | undefined> {
    const { clock, onError } = this.#parts;
    try {
      return await within(clock, START_TIMEOUT_MS, what, work);
    } catch (error) {
      onError(error, "A startup safety check failed; restoring the pins without it");
      return undefined;
    }
  }

  async #loadLeases(): ReturnType<LeaseFile["load"]> {
    const { leases, onError } = this.#parts;
    try {
      return await leases.load();
    } catch (error) {
      onError(error, "Failed to read lease expiry times; using the times of the original grants");
      return undefined;
    }
  }
}
