import { ulidFactory } from "@pi-controller/runtime";
import type { MeshError } from "@pi-controller/schema";
import { stopsCollection } from "../collections.ts";
import type { ResourceRules } from "../ledger/ledger.ts";
import { boardRules } from "../resources/resource-rules.ts";
import type { PinOwnerComponents, PinOwnerOptions } from "./components.ts";
import { grantNext } from "./granting/granting.ts";
import { risingIds } from "./granting/rising-ids.ts";
import { tenantLimits } from "./granting/tenant-limits.ts";
import { Tokens } from "./granting/tokens.ts";
import { leaseExpiry } from "./leases/expiry.ts";
import { LeaseFile } from "./leases/lease-file.ts";
import { leaseNotes, leaseSnapshot } from "./leases/lease-notes.ts";
import { ReservationReleaser } from "./leases/reservation-releaser.ts";
import { ownerQueue } from "./owner-queue.ts";
import { OwnerService } from "./owner-service.ts";
import type { OwnerParts } from "./parts.ts";
import { ModeRecords } from "./records/mode-records.ts";
import { Records } from "./records/records.ts";
import { SealedCollection } from "./records/sealing.ts";
import { Registry } from "./registry.ts";
import { ChangeRing } from "./reporting/change-ring.ts";
import { budgetedEvents, clusterField } from "./reporting/events.ts";
import { PinChanges } from "./reporting/pin-changes.ts";
import type { Reservation } from "./reservation.ts";
import { ownerRepairs } from "./restoring/repairs.ts";
import { ActiveStops } from "./stopping/active-stops.ts";
import { SafeStateController } from "./stopping/safe-state-controller.ts";
import { Supervision } from "./supervising/supervision.ts";
import { HardwareCalls } from "./writing/hardware-calls.ts";
import { Pins } from "./writing/pins.ts";

/**
 * Assembles the owner of this node's pins. The hardware must be started first.
 *
 * @returns a service that handles requests (`owner`), reports pin changes (`changes`) and accepts alarms (`onAlarm`)
 */
export function createPinOwner(given: PinOwnerComponents, options: PinOwnerOptions): OwnerService {
  const components = { ...given, events: budgetedEvents(given) };
  const { hardware, own, seal, stored, settings, clock, logger, machineTime, trustedNow, events } =
    components;
  const nextUlid = ulidFactory({ clock: { now: trustedNow }, random: components.random });

  const registry = new Registry();
  const queue = ownerQueue();
  const calls = new HardwareCalls({ clock });
  const records = new Records({
    ...components,
    async onBacklogChanged(): Promise<void> {
      onUnfinished();
      await leases
        .update()
        .catch((error: unknown) => logger.debug({ error }, "Failed to update the lease file"));
    },
  });
  const stops = new ActiveStops({
    own,
    settings,
    stored,
    sealed: new SealedCollection(seal, stopsCollection),
  });
  const tokens = new Tokens(components, options);
  const feed = new ChangeRing(String(options.bootEpoch));
  const changes = new PinChanges({ registry, ring: feed, clock }, options);

  const onError = (error: unknown, what: string) => logger.warn({ error }, what);
  const onFault = (reservation: Reservation, { message }: MeshError) => {
    const { pin, record } = reservation;
    if (pin.fault === null) {
      events.emit(
        "gpio.hardware.failed",
        { resource: record.resource, problem: message, ...clusterField(record.holder.userName) },
        undefined,
      );
    }
    pin.fault = message;
  };
  const enqueue = (change: () => Promise<void>) => {
    queue.always(change).catch((error: unknown) => onError(error, "Failed to update a reservation"));
  };
  const onUnfinished = (): void => repairs.needed();
  const onFreed = (): Promise<void> => grantNext(parts);

  const leases = new LeaseFile({ snapshot: () => leaseSnapshot(parts), page: components.leasePage });
  const followGuard = (reservation: Reservation): void => {
    // A lease that has run out ends in the usual way.
    expiry.look();
    if (reservation.phase === "ended") return;
    void safety.makeSafe([reservation], "stopped").then((unsafe) => unsafe.length > 0 && onUnfinished());
  };
  const supervision = new Supervision({ ...components, registry, stops, onError, followGuard });
  const driving = { hardware, calls, changes, clock, logger, onFault, registry };
  const onSetUp = (reservation: Reservation): void => {
    registry.noteOffPull(reservation);
    supervision.watch(reservation);
  };
  const pins = new Pins({ ...driving, onSetUp });
  const safety = new SafeStateController({ ...driving, pins, onSafe: supervision.onSafe.bind(supervision) });
  const releaser = new ReservationReleaser({ registry, records, safety, events, logger, onUnfinished });
  const updateGuard = () => supervision.updateLeases();
  const expiry = leaseExpiry({ registry, clock, machineTime, releaser, enqueue, onFreed, updateGuard });
  const notes = leaseNotes({ leases, expiry, clock, onError });
  let rules: ResourceRules | undefined;
  const parts: OwnerParts = {
    ...components,
    ...options,
    registry,
    records,
    stops,
    tokens,
    limits: tenantLimits(components),
    calls,
    changes,
    pins,
    safety,
    supervision,
    releaser,
    notes,
    modes: new ModeRecords({ clock, enqueue, notes, records, stops }),
    queue,
    rules: () => (rules ??= boardRules(hardware)),
    newId: risingIds({ nextUlid, present: () => registry.entries.keys() }, options),
    enqueue,
    onFreed,
    onUnfinished,
    onFault,
    onError,
  };

  const repairs = ownerRepairs(parts);
  return new OwnerService({ ...parts, feed, leases, expiry, repairs, newStopId: nextUlid });
}
