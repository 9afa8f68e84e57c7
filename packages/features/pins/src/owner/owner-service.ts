import { within } from "@pi-controller/procedures";
import { type Service, Subscriptions } from "@pi-controller/runtime";
import type { AlarmKind } from "./components.ts";
import type { Expiry } from "./leases/expiry.ts";
import type { LeaseFile } from "./leases/lease-file.ts";
import { ownerRequests } from "./owner-requests.ts";
import type { OwnerParts } from "./parts.ts";
import type { PinOwner } from "./pin-owner.ts";
import { recordReconciler } from "./records/record-reconciler.ts";
import type { ChangeFeed } from "./reporting/change-ring.ts";
import type { Repairs } from "./restoring/repairs.ts";
import { findGranted } from "./restoring/restoring.ts";
import { EmergencyStops } from "./stopping/emergency-stops.ts";
import { staysOverRestart } from "./stopping/safe-state.ts";
import { type DesiredWatch, desiredWatch } from "./writing/desired-watch.ts";
import { Writes } from "./writing/writes.ts";

/** Longer than that a start waits neither for a measurement nor for a disk. */
const START_TIMEOUT_MS = 5_000;
/** What is under way at a stop is waited for, as long as a disk takes that works. */
const STOP_TIMEOUT_MS = 5_000;

interface OwnerServiceParts extends OwnerParts {
  readonly feed: ChangeFeed;
  readonly leases: LeaseFile;
  readonly expiry: Expiry;
  readonly newStopId: () => string;
  readonly repairs: Repairs;
}

/** The life of the owner of this node's pins. */
export class OwnerService implements Service {
  readonly name = "pin-owner";
  /** What can be asked of it: refused as UNAVAILABLE before the start and after the stop. */
  readonly owner: PinOwner;
  readonly changes: ChangeFeed;
  readonly #parts: OwnerServiceParts;
  readonly #emergency: EmergencyStops;
  readonly #desired: DesiredWatch;
  readonly #subscriptions = new Subscriptions();
  #isStarted = false;
  #isRestored = false;
  #isReady = false;

  constructor(parts: OwnerServiceParts) {
    this.#parts = parts;
    const writes = new Writes(parts);
    // What was not read yet is not written over; the end of the start notes it.
    const note = async () => (this.#isReady ? parts.notes.now() : undefined);
    this.#emergency = new EmergencyStops({ ...parts, note });
    this.#desired = desiredWatch(parts, writes);
    this.owner = ownerRequests({
      ...parts,
      writes,
      emergency: this.#emergency,
      isReady: () => this.#isReady,
    });
    this.changes = parts.feed;
  }

  /** Whatever stops outputs is known before one is driven, and all that stands is restored before anything is asked. */
  async start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { settings, stops, hardware, changes, expiry } = this.#parts;
    const reconciler = recordReconciler(this.#parts);
    this.#isStarted = true;
    const leases = await this.#loadLeases();
    await this.#inTime("Checking the settings of all nodes", settings.settled());
    stops.open(leases?.stops ?? []);
    if (this.#emergency.heedsAlarms) {
      const alarms = await this.#inTime("Measuring this machine", this.#parts.alarms());
      for (const kind of alarms ?? []) this.#emergency.onAlarm(kind, true);
    }
    signal.throwIfAborted();
    this.#subscriptions.add(hardware.gpio.observe((edges) => changes.edges(edges)));
    await reconciler.start(leases);
    this.#isRestored = true;
    signal.throwIfAborted();
    this.#subscriptions.add(reconciler.observe());
    this.#isReady = true;
    expiry.start();
    this.#emergency.start(this.#subscriptions);
    this.#desired.start();
    this.#parts.queue
      .always(() => this.#parts.onFreed())
      .catch((error: unknown) => this.#parts.logger.warn({ error }, "Could not grant who waits in line"));
    await this.#parts.notes.now();
  }

  /**
   * In place of `start` and `stop`, for a node that may not use its pins: outputs that were granted go to their safe states.
   * After a start of the machine they would float.
   */
  async makeSafe(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    this.#isStarted = true;
    const leases = await this.#loadLeases();
    const { stored } = this.#parts;
    stored.read();
    const granted = [...stored.reservations.values()].map(({ record }) => record);
    findGranted(this.#parts, granted, leases);
    await this.stop();
  }

  /**
   * Outputs go to their safe states, since nobody looks after them from here on; their leases go on.
   *
   * @param options.comesBack the peer is only being restarted: see `staysOverRestart`
   */
  async stop({ comesBack = false }: { readonly comesBack?: boolean } = {}): Promise<void> {
    if (!this.#isStarted) return;
    this.#isStarted = false;
    this.#isReady = false;
    const { expiry, repairs, queue, registry, safety, clock, logger } = this.#parts;
    this.#subscriptions.end();
    expiry.stop();
    repairs.stop();
    try {
      const underWay = Promise.all([this.#desired.stop(), queue.drained()]);
      await within(clock, STOP_TIMEOUT_MS, "What is under way at the pins", underWay);
    } catch (error) {
      logger.warn({ error }, "Stopping without waiting any longer");
    }
    // Also those whose leases are over, and that could not be made safe until now.
    const ended = registry.all().filter(({ phase, ownsHardware }) => phase === "ended" && ownsHardware);
    const uptimeMs = this.#parts.machineTime.uptimeMs();
    const driven = registry
      .driven()
      .filter((reservation) => !comesBack || !staysOverRestart(reservation, uptimeMs));
    const unsafe = await safety.makeSafe([...driven, ...ended], "ended");
    if (unsafe.length > 0) {
      const resources = unsafe.map(({ record }) => record.resource);
      logger.error({ resources }, "Pins are not in their safe state");
    }
    this.#parts.calls.stop();
    // What was not read in full does not take the place of what is written there.
    if (this.#isRestored) await this.#parts.notes.now();
    else this.#parts.notes.cancel();
    await this.#parts.leases.close();
  }

  /** What the machine measures has become bad, or good again: what that does to outputs, the policy says. */
  onAlarm(kind: AlarmKind, on: boolean): void {
    this.#emergency.onAlarm(kind, on);
  }

  /** The alarms for which outputs are stopped now: their ends may end the stops. */
  stoppedFor(): readonly AlarmKind[] {
    return this.#emergency.stoppedFor();
  }

  /** @returns undefined for what fails or takes too long: the pins do not wait for it any longer */
  async #inTime<T>(what: string, work: Promise<T>): Promise<T | undefined> {
    try {
      return await within(this.#parts.clock, START_TIMEOUT_MS, what, work);
    } catch (error) {
      this.#parts.logger.warn({ error }, "Restoring the pins without something that may stop them");
      return undefined;
    }
  }

  async #loadLeases(): ReturnType<LeaseFile["load"]> {
    try {
      return await this.#parts.leases.load();
    } catch (error) {
      this.#parts.logger.warn({ error }, "Could not read when leases end: what was granted counts");
      return undefined;
    }
  }
}
