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
