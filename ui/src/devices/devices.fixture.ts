import type { DeviceState } from "@pi-controller/device-model";
import type { Device } from "@pi-controller/devices/contract";

/** A switch that is off, unless `changes` say otherwise. */
export function device(name: string, changes: Partial<Device> = {}): Device {
  return {
    name,
    displayName: name,
    node: "12D3KooWNode",
    nodeName: "pi-a",
    kind: "switch",
    channels: [{ name: "on", type: "binary", unit: "", decimals: 0 }],
    settings: { kind: "switch", gpio: 17 },
    state: { status: "ok", values: { on: 0 } },
    ...changes,
  };
}

export const IN_DEAD_TIME: DeviceState = {
  status: "ok",
  values: { on: 0 },
  reason: {
    source: "interlock",
    text: "its interlock's dead time",
    until: new Date(1_000).toISOString(),
    overruled: { text: "ann wants it on", value: 1 },
  },
};
