import {
  type DeviceNames,
  type DeviceState,
  ORIGINAL_NAMES,
  shownChannels,
} from "@pi-controller/device-model";
import { defineMetrics, family, type MetricFamily, type MetricSample } from "@pi-controller/feature/metrics";
import { labeledChannels } from "../device-info.ts";
import type { OwnedDevice } from "../owner-procedures.ts";

export const deviceMetrics = defineMetrics({
  value: {
    name: "picontroller_device_value",
    help: "The current value of a device's channel, in the unit that its label names. Absent while the device has failed.",
    type: "gauge",
    labels: ["device", "kind", "room", "channel", "unit"],
  },
  counted: {
    name: "picontroller_device_counted_total",
    help: "The total of a pulse counter, in the unit that its label names.",
    type: "counter",
    labels: ["device", "kind", "room", "channel", "unit"],
  },
  up: {
    name: "picontroller_device_up",
    help: "1 if the device works, and 0 if it has failed, is stopped or has not been read yet.",
    type: "gauge",
    labels: ["device", "kind", "room"],
  },
  timestamp: {
    name: "picontroller_device_value_timestamp_seconds",
    help: "When the device's values were read or set, as Unix time, if that is known.",
    type: "gauge",
    labels: ["device", "kind", "room"],
  },
});

/** A failed device has no value, so that Prometheus shows a gap. */
export function collectDeviceMetrics(
  devices: readonly OwnedDevice[],
  { nameOf }: Pick<DeviceNames, "nameOf"> = ORIGINAL_NAMES,
): MetricFamily[] {
  const labelsOf = ({ record: { name, settings } }: OwnedDevice) => ({
    device: nameOf(name),
    kind: settings.kind,
    room: settings.room ?? "",
  });
  const values = (isTotal: boolean): MetricSample[] =>
    devices.flatMap((device) =>
      shownChannels({ channels: labeledChannels(device.record) }).flatMap(({ name, type, unit }) => {
        const value = device.state.values[name];
        if (value === undefined || (type === "total") !== isTotal) return [];
        return { labels: { ...labelsOf(device), channel: name, unit }, value };
      }),
    );
  const perDevice = (read: (state: DeviceState) => number | undefined): MetricSample[] =>
    devices.flatMap((device) => {
      const value = read(device.state);
      return value === undefined ? [] : { labels: labelsOf(device), value };
    });
  const working = perDevice(({ status }) => Number(status === "ok"));
  const times = perDevice(({ at, status }) =>
    status === "ok" && at !== undefined ? Date.parse(at) / 1_000 : undefined,
  );
  const families = [
    family(deviceMetrics.value, values(false)),
    family(deviceMetrics.counted, values(true)),
    family(deviceMetrics.up, working),
    family(deviceMetrics.timestamp, times),
  ];
  return families.filter(({ samples }) => samples.length > 0);
}
