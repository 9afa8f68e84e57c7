import type { PinHardware } from "@pi-controller/hardware";
import {
  type BootOverlay,
  type EmergencyStop,
  type HeaderPin,
  type Level,
  type Observed,
  overlayAt,
  unknownOverlaysOf,
} from "@pi-controller/hardware/schemas";
import type { MeshError } from "@pi-controller/schema";
import { positionOf } from "../../ledger/waiting-line.ts";
import { busPins } from "../../resources/bus-pins.ts";
import type { OwnedReservation, OwnGpio } from "../pin-owner.ts";
import type { Registry } from "../registry.ts";
import type { Reservation } from "../reservation.ts";

export interface Look {
  readonly levels: ReadonlyMap<Reservation, Level>;
  readonly problem: MeshError | undefined;
}

const NOT_LOOKED: Look = { levels: new Map(), problem: undefined };

/** @param now both clocks, in ms */
export function viewOf(
  registry: Registry,
  reservation: Reservation,
  now: { readonly uptimeMs: number; readonly asOf: string },
  look: Look = NOT_LOOKED,
): OwnedReservation {
  const { record, line, endsAtMs, id } = reservation;
  const isGranted = record.state === "granted";
  return {
    record,
    gpio: reservation.isOnExpander ? null : line,
    position: positionOf(registry, id),
    remainingMs: isGranted && endsAtMs !== null ? Math.max(0, Math.floor(endsAtMs - now.uptimeMs)) : null,
    observed: observedOf(reservation, look),
    asOf: now.asOf,
  };
}

/** The pin's last observed state, updated with a fresh reading if there is one. */
export function observedOf(reservation: Reservation, { levels, problem }: Look = NOT_LOOKED): Observed {
  const observed = reservation.pin.observed();
  const level = levels.get(reservation) ?? observed.level;
  return { ...observed, level, fault: observed.fault ?? problem?.message ?? null };
}

export function describeOwn(state: {
  readonly hardware: PinHardware;
  readonly overlays?: readonly BootOverlay[];
  readonly registry: Registry;
  readonly stops: readonly EmergencyStop[];
  readonly boardMilliwatts: number | null;
  readonly asOf: string;
}): OwnGpio {
  const { hardware, overlays = [], registry, stops, boardMilliwatts, asOf } = state;
  const { header } = hardware;
  const [i2cBuses, spiDevices] = [[...hardware.i2c.buses()], [...hardware.spi.devices()]];
  const buses = busPins(header, { i2cBuses, spiDevices, uarts: [...hardware.uarts] });
  const places = header.places.map((place): HeaderPin => {
    const bus = place.gpio === null ? null : (buses.using(place.gpio) ?? null);
    const reservation = place.gpio === null ? null : (registry.atLine(place.gpio)?.id ?? null);
    // A holder from before the overlay keeps its pin, and a bus tells more than the overlay that has set it up.
    const overlay = (bus ?? reservation) === null ? overlayAt(overlays, place.gpio) : undefined;
    return {
      ...place,
      ...(overlay && { reservedFor: overlay.source, overlay: overlay.name }),
      functions: place.functions.map((one) => ({ ...one })),
      bus,
      reservation,
    };
  });
  return {
    asOf,
    driver: hardware.kind,
    problem: hardware.problem,
    header: places,
    ...(header.note === undefined ? {} : { note: header.note }),
    ...unknownOverlaysOf(overlays),
    pwm: hardware.pwm.outputs().map(({ line, ...output }) => ({ gpio: line, ...output })),
    i2cBuses,
    spiDevices,
    limits: { ...header.limits, boardMilliwatts },
    reservedMilliwatts: Object.fromEntries(
      registry
        .all()
        .filter(({ record }) => record.state === "granted" && record.powerMilliwatts > 0)
        .map(({ record }) => [record.resource, record.powerMilliwatts]),
    ),
    stops: [...stops],
  };
}
