import type { DeviceDirectory } from "@pi-controller/device-model";
import { operating, seeing, setDevice } from "@pi-controller/devices/contract";
import type { MqttPorts } from "@pi-controller/mqtt";
import type { Member } from "./feature-context.ts";

/** Connects MQTT to the devices. The gateway treats its commands as calls of `devices.set`. */
export function mqttPorts(
  { gateway }: Pick<Member, "gateway">,
  devices: DeviceDirectory,
  newId: () => string,
): MqttPorts {
  return {
    devices,
    seeing,
    operating,
    runCommand: ({ address, requester }, name, work) =>
      gateway.run(
        { edge: "mqtt", via: "mqtt", requester, origin: { address, correlationId: newId() } },
        { definition: setDevice, target: name, input: { name } },
        work,
      ),
  };
}
