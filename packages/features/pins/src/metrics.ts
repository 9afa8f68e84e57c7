import { defineMetrics, family, type MetricFamily, type Scrape } from "@pi-controller/feature/metrics";
import { clusterOf, DEVICE_HOLDER, type Observed } from "@pi-controller/hardware/schemas";
import { watchPins } from "./contract/changes.ts";
import type { OwnedReservation } from "./owner/pin-owner.ts";

/** The owner then leaves out the reservations of other namespaces. */
const right = { verb: "list", resource: "gpio", namespace: { any: true } } as const;
const ofPin = { type: "gauge", labels: ["pin", "name"], right } as const;

export const pinMetrics = defineMetrics({
  reservations: {
    name: "picontroller_gpio_reservations",
    help: "Reservations of pins and bus devices that are granted, or waiting.",
    type: "gauge",
    labels: ["state"],
    right,
  },
  info: {
    ...ofPin,
    name: "picontroller_gpio_reservation_info",
    help: "Who holds a pin or bus device, and how it is used; always 1. The pins of jobs and clusters have no name.",
    labels: ["pin", "name", "namespace", "holder", "mode"],
  },
  level: {
    ...ofPin,
    name: "picontroller_gpio_level",
    help: "The logical level of a reserved input or output: 1 for high. Absent while the pin has a fault.",
  },
  dutyCycle: { ...ofPin, name: "picontroller_gpio_pwm_duty_ratio", help: "The duty cycle of a PWM signal." },
  frequency: {
    ...ofPin,
    name: "picontroller_gpio_pwm_frequency_hertz",
    help: "The frequency of a PWM signal.",
  },
  fault: { ...ofPin, name: "picontroller_gpio_fault", help: "1 while a reserved pin has a hardware fault." },
  stop: {
    name: "picontroller_gpio_emergency_stop",
    help: "1 while an emergency stop of the node or the mesh holds the node's outputs.",
    type: "gauge",
    right: { verb: "list", resource: "gpio-stops" },
  },
  streams: {
    name: "picontroller_gpio_streams",
    help: "Clients that are watching pins for changes.",
    type: "gauge",
  },
});

export interface PinFigures {
  /** Those of this node that the caller may see. */
  readonly reservations: readonly OwnedReservation[];
  readonly isStopped: boolean;
  readonly nameOfDevice?: ((id: string) => string) | undefined;
}

export function collectPinMetrics(
  { isStopped, nameOfDevice, reservations }: PinFigures,
  scrape: Scrape,
): MetricFamily[] {
  const granted = reservations.filter(({ record }) => record.state === "granted");
  const working = granted.filter(({ observed }) => observed.fault === null);
  const perPin = (pins: readonly OwnedReservation[], read: (observed: Observed) => number | null) =>
    pins.flatMap(({ observed, record }) => {
      const value = read(observed);
      return value === null ? [] : { labels: labelsOf(record, nameOfDevice), value };
    });
  const holders = granted.map(({ record }) => {
    const { holder, mode, namespace } = record;
    return {
      labels: { ...labelsOf(record, nameOfDevice), namespace, holder: holder.userName, mode: mode.kind },
      value: 1,
    };
  });
  const levels = perPin(working, ({ level }) => (level === null ? null : Number(level === "high")));
  const dutyCycles = perPin(working, ({ dutyCycle }) => dutyCycle);
  const frequencies = perPin(working, ({ frequencyHz }) => frequencyHz);
  const faults = perPin(granted, ({ fault }) => Number(fault !== null));
  return [
    family(pinMetrics.reservations, [
      { labels: { state: "granted" }, value: granted.length },
      { labels: { state: "waiting" }, value: reservations.length - granted.length },
    ]),
    family(pinMetrics.info, holders),
    family(pinMetrics.level, levels),
    family(pinMetrics.dutyCycle, dutyCycles),
    family(pinMetrics.frequency, frequencies),
    family(pinMetrics.fault, faults),
    family(pinMetrics.stop, Number(isStopped)),
    family(pinMetrics.streams, scrape.streamsOf(watchPins)),
  ];
}

function labelsOf(
  { holder, name = "", onlyInBoot, resource }: OwnedReservation["record"],
  nameOfDevice = (id: string) => id,
) {
  if (holder.userName === DEVICE_HOLDER) return { pin: resource, name: nameOfDevice(name) };
  // Each run of a job or pod has a new name, which would start new series without end.
  const isGenerated = onlyInBoot !== undefined || clusterOf(holder.userName) !== undefined;
  return { pin: resource, name: isGenerated ? "" : name };
}
