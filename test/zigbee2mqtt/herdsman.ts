// The parts of zigbee-herdsman that the radio uses. It is no dependency of the workspace, so its own types are out of reach.
import { createRequire } from "node:module";
import { zigbee2mqttModules } from "../support/zigbee2mqtt-build.ts";

export const requireInstalled = createRequire(zigbee2mqttModules);

export interface Cluster {
  readonly ID: number;
  readonly name: string;
  readonly attributes: Readonly<Record<string, { readonly ID: number; readonly type: number }>>;
  readonly commandsResponse: object;
}

export interface ZclFrame {
  readonly header: { readonly transactionSequenceNumber: number };
  readonly cluster: Cluster;
  readonly command: { readonly name: string };
  readonly payload: unknown;
  toBuffer(): Buffer;
}

interface Herdsman {
  readonly Zcl: {
    readonly Direction: Readonly<Record<"CLIENT_TO_SERVER" | "SERVER_TO_CLIENT", number>>;
    readonly FrameType: Readonly<Record<"GLOBAL" | "SPECIFIC", number>>;
    readonly Status: Readonly<Record<"SUCCESS" | "UNSUPPORTED_ATTRIBUTE", number>>;
    readonly Frame: { create(...parts: readonly unknown[]): ZclFrame };
    readonly Utils: { getCluster(name: string): Cluster };
  };
  readonly Zdo: {
    readonly ClusterId: { readonly END_DEVICE_ANNOUNCE: number };
    readonly Status: { readonly SUCCESS: number };
  };
}

export const { Zcl, Zdo } = requireInstalled("zigbee-herdsman") as Herdsman;
export const { Adapter } = requireInstalled("zigbee-herdsman/dist/adapter/adapter.js") as {
  readonly Adapter: { create: () => Promise<object> };
};
