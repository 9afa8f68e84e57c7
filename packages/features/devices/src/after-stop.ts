import type { DeviceKind, DeviceState } from "@pi-controller/device-model";
import { isOutput } from "./contract/index.ts";

interface Output {
  readonly kind: DeviceKind;
  readonly nodeName: string;
  readonly state: DeviceState;
}

export interface AfterStop<Device> {
  /** The outputs that will go on, each with a text such as "thermostat frost-guard wants it on". */
  readonly resuming: readonly { readonly device: Device; readonly why: string }[];
  /** The names of the nodes whose outputs are unknown, because they are unreachable. */
  readonly unknownNodes: readonly string[];
}

/** What happens to these devices once no emergency stop holds them. */
export function afterStop<Device extends Output>(devices: readonly Device[]): AfterStop<Device> {
  const outputs = devices.filter(({ kind }) => isOutput(kind));
  const unknown = outputs.filter(({ state }) => state.status === "unknown");
  return {
    resuming: outputs.flatMap((device) => {
      const why = device.state.status === "stopped" ? device.state.reason?.overruled?.text : undefined;
      return why === undefined ? [] : [{ device, why }];
    }),
    unknownNodes: [...new Set(unknown.map(({ nodeName }) => nodeName))].toSorted(),
  };
}

/** The warning for `AfterStop.unknownNodes`. */
export function unknownNodesText(names: readonly string[]): string {
  return `Outputs of ${names.join(", ")} may switch on, or may never have stopped: a node that is down cannot report which.`;
}
