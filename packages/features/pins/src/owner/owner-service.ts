import type { PinHardware } from "@pi-controller/hardware";
import { within } from "@pi-controller/procedures";
import type { Clock, Logger, SerialQueue, Service, Unsubscribe } from "@pi-controller/runtime";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import type { AlarmKind, PinOwnerComponents } from "./components.ts";
import type { BoardRules } from "./granting/board-rules.ts";
import type { Expiry } from "./leases/expiry.ts";
import type { LeaseFile, Leases } from "./leases/lease-file.ts";
import type { LeaseNotes } from "./leases/lease-notes.ts";
import type { PinOwner } from "./pin-owner.ts";
import type { Readiness } from "./readiness.ts";
import type { RecordReconciler } from "./records/record-reconciler.ts";
import type { Registry } from "./registry.ts";
import type { ChangeFeed } from "./reporting/change-ring.ts";
import type { PinChanges } from "./reporting/pin-changes.ts";
import type { Repairs } from "./restoring/repairs.ts";
import type { EmergencyStops } from "./stopping/emergency-stops.ts";
import { staysOverRestart } from "./stopping/safe-state.ts";
import type { Safety } from "./stopping/safety.ts";
import type { StandingStops } from "./stopping/standing-stops.ts";
import type { DesiredWatch } from "./writing/desired-watch.ts";
import type { HardwareCalls } from "./writing/hardware-calls.ts";

/** Longer than that a start waits neither for a measurement nor for a disk. */
const START_TIMEOUT_MS = 5_000;
/** What is under way at a stop is waited for, as long as a disk takes that works. */
const STOP_TIMEOUT_MS = 5_000;

export interface OwnerServiceParts {
  readonly owner: PinOwner;
  readonly feed: ChangeFeed;
  readonly readiness: Readiness;
  readonly hardware: PinHardware;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly rules: BoardRules;
  readonly registry: Registry;
  readonly queue: SerialQueue;
  readonly leases: LeaseFile;
  readonly calls: HardwareCalls;
  readonly settings: Pick<AgreedSettings, "settled">;
  readonly alarms: PinOwnerComponents["alarms"];
  readonly machineTime: PinOwnerComponents["machineTime"];
  readonly safety: Safety;
  readonly stops: StandingStops;
  readonly pinChanges: PinChanges;
  readonly expiry: Expiry;
  readonly emergency: EmergencyStops;
  readonly desired: DesiredWatch;
  readonly reconciler: RecordReconciler;
  readonly repairs: Repairs;
  /** Fills the registry with what the disk says, and does nothing at the pins. */
  readonly findGranted: (leases: Leases | undefined) => void;
  /** Pins have become free. */
  readonly onFreed: () => Promise<void>;
  readonly notes: LeaseNotes;
}

/** The life of the owner of this node's pins. */
export class OwnerService implements Service {
  readonly name = "pin-owner";
  /** What can be asked of it: refused as UNAVAILABLE before the start and after the stop. */
  readonly owner: PinOwner;
  readonly changes: ChangeFeed;
  readonly #parts: OwnerServiceParts;
  readonly #subscriptions: Unsubscribe[] = [];
  #isStarted = false;
  #isRestored = false;

  constructor(parts: OwnerServiceParts) {
    this.#parts = parts;
    this.owner = parts.owner;
    this.changes = parts.feed;
  }

  /** Whatever stops outputs is known before one is driven, and all that stands is restored before anything is asked. */
  async start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { rules, settings, stops, reconciler, hardware, pinChanges, expiry, emergency, desired } =
      this.#parts;
    this.#isStarted = true;
    rules.open();
    const leases = await this.#loadLeases();
    await this.#inTime("Checking the settings of all nodes", settings.settled());
    stops.open(leases?.stops ?? []);
    if (emergency.heedsAlarms) {
      const alarms = await this.#inTime("Measuring this machine", this.#parts.alarms());
      for (const kind of alarms ?? []) emergency.onAlarm(kind, true);
    }
    signal.throwIfAborted();
    this.#subscriptions.push(hardware.gpio.observe((edges) => pinChanges.edges(edges)));
    await reconciler.start(leases);
    this.#isRestored = true;
    signal.throwIfAborted();
    this.#subscriptions.push(reconciler.observe());
    this.#parts.readiness.begin();
    expiry.start();
    emergency.start();
    desired.start();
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
    this.#parts.rules.open();
    this.#parts.findGranted(await this.#loadLeases());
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
    this.#parts.readiness.end();
    const { expiry, repairs, emergency, desired, queue, registry, safety, clock, logger } = this.#parts;
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe();
    expiry.stop();
    repairs.stop();
    emergency.stop();
    try {
      const underWay = Promise.all([desired.stop(), queue.drained()]);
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
    this.#parts.emergency.onAlarm(kind, on);
  }

  /** The alarms for which outputs are stopped now: their ends may end the stops. */
  stoppedFor(): readonly AlarmKind[] {
    return this.#parts.emergency.stoppedFor();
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
