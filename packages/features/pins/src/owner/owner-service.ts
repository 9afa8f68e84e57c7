import { within } from "@pi-controller/procedures";
import { type Service, Subscriptions } from "@pi-controller/runtime";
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
import { desiredWatch } from "./writing/desired-watch.ts";
import { Writes } from "./writing/writes.ts";

/** Longer than that a start waits neither for a measurement nor for a disk. */
const START_TIMEOUT_MS = 5_000;
/**
 * How long outputs wait for other nodes to report a stop. The first dial can take three seconds to begin, and after a
 * boot the network may still be coming up.
 */
const CATCH_UP_MS = { afterRestart: 8_000, afterBoot: 15_000 };
/** What is under way at a stop is waited for, as long as a disk takes that works. */
const STOP_TIMEOUT_MS = 5_000;

interface OwnerServiceParts extends OwnerParts {
  readonly feed: ChangeFeed;
  readonly leases: LeaseFile;
  readonly expiry: Expiry;
  readonly newStopId: () => string;
  readonly repairs: Repairs;
}

/** The life of the owner of this node's pins. What an alarm does to outputs, the policy says. */
export interface OwnerService extends Service, Pick<EmergencyStops, "onAlarm" | "stoppedFor"> {
  /** What can be asked of it: refused as UNAVAILABLE before the start and after the stop. */
  readonly owner: PinOwner;
  readonly changes: ChangeFeed;
  /**
   * In place of `start` and `stop`, for a node that may not use its pins: outputs that were granted go to their safe states.
   * After a start of the machine they would float.
   */
  makeSafe(signal: AbortSignal): Promise<void>;
  /**
   * Outputs go to their safe states, since nobody looks after them from here on; their leases go on.
   *
   * @param options.comesBack the peer is only being restarted: see `staysOverRestart`
   */
  stop(options?: { readonly comesBack?: boolean }): Promise<void>;
}

export function ownerService(parts: OwnerServiceParts): OwnerService {
  const { calls, changes, clock, expiry, hardware, leases, logger, machineTime, notes, onError } = parts;
  const { queue, registry, repairs, safety, settings, stops, stored } = parts;
  const subscriptions = new Subscriptions();
  let isStarted = false;
  let isRestored = false;
  let isReady = false;
  const writes = new Writes(parts);
  // What was not read yet is not written over; the end of the start notes it.
  const emergency = new EmergencyStops({ ...parts, note: async () => (isReady ? notes.now() : undefined) });
  const desired = desiredWatch(parts, writes);

  /** Whatever stops outputs is known before one is driven, and all that stands is restored before anything is asked. */
  async function start(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const reconciler = recordReconciler(parts);
    isStarted = true;
    const noted = await loadLeases();
    await inTime("Checking the settings of all nodes", settings.settled());
    stops.open(noted?.stops ?? []);
    if (emergency.heedsAlarms) {
      const alarms = await inTime("Measuring this machine", parts.alarms());
      for (const kind of alarms ?? []) emergency.onAlarm(kind, true);
    }
    signal.throwIfAborted();
    subscriptions.add(hardware.gpio.observe((edges) => changes.edges(edges)));
    const withinMs = noted?.bootId === machineTime.bootId ? CATCH_UP_MS.afterRestart : CATCH_UP_MS.afterBoot;
    await reconciler.start(noted, () => learnOfStops(withinMs, signal));
    isRestored = true;
    signal.throwIfAborted();
    subscriptions.add(reconciler.observe());
    isReady = true;
    expiry.start();
    emergency.start(subscriptions);
    desired.start();
    queue
      .always(parts.onFreed)
      .catch((error: unknown) => onError(error, "Could not grant who waits in line"));
    await notes.now();
  }

  /** Finds out whether all nodes were stopped while this one was off. */
  async function learnOfStops(withinMs: number, signal: AbortSignal): Promise<void> {
    if (stops.current !== undefined || parts.catchUp === undefined) return;
    if (!(await parts.catchUp(withinMs, signal))) {
      logger.warn(
        { withinMs },
        "No other node answered: restoring outputs without checking for a mesh-wide stop",
      );
    }
    await inTime("Checking the settings of all nodes", settings.settled());
    stops.look();
  }

  async function makeSafe(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    isStarted = true;
    const noted = await loadLeases();
    stored.read();
    const granted = [...stored.reservations.values()].map(({ record }) => record);
    findGranted(parts, granted, noted);
    await stop();
  }

  async function stop({ comesBack = false } = {}): Promise<void> {
    if (!isStarted) return;
    isStarted = false;
    isReady = false;
    subscriptions.end();
    expiry.stop();
    repairs.stop();
    try {
      const underWay = Promise.all([desired.stop(), queue.drained()]);
      await within(clock, STOP_TIMEOUT_MS, "What is under way at the pins", underWay);
    } catch (error) {
      onError(error, "Stopping without waiting any longer");
    }
    // Also those whose leases are over, and that could not be made safe until now.
    const ended = registry.all().filter(({ phase, ownsHardware }) => phase === "ended" && ownsHardware);
    const uptimeMs = machineTime.uptimeMs();
    const driven = registry.driven().filter((each) => !comesBack || !staysOverRestart(each, uptimeMs));
    const unsafe = await safety.makeSafe([...driven, ...ended], "ended");
    if (unsafe.length > 0) {
      const resources = unsafe.map(({ record }) => record.resource);
      logger.error({ resources }, "Pins are not in their safe state");
    }
    calls.stop();
    // What was not read in full does not take the place of what is written there.
    if (isRestored) await notes.now();
    else notes.cancel();
    await leases.close();
  }

  /** @returns undefined for what fails or takes too long: the pins do not wait for it any longer */
  async function inTime<T>(what: string, work: Promise<T>): Promise<T | undefined> {
    try {
      return await within(clock, START_TIMEOUT_MS, what, work);
    } catch (error) {
      onError(error, "Restoring the pins without something that may stop them");
      return undefined;
    }
  }

  async function loadLeases(): ReturnType<LeaseFile["load"]> {
    try {
      return await leases.load();
    } catch (error) {
      onError(error, "Could not read when leases end: what was granted counts");
      return undefined;
    }
  }

  return {
    name: "pin-owner",
    owner: ownerRequests({ ...parts, writes, emergency, isReady: () => isReady }),
    changes: parts.feed,
    start,
    makeSafe,
    stop,
    onAlarm: (kind, on) => emergency.onAlarm(kind, on),
    stoppedFor: () => emergency.stoppedFor(),
  };
}
