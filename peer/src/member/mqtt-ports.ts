import type { DeviceDirectory } from "@pi-controller/device-model";
import { operating, seeing, setDevice } from "@pi-controller/devices/contract";
import type { MqttPorts } from "@pi-controller/mqtt";
import type { Member } from "./feature-context.ts";
import { ownVault } from "./own-seal.ts";

/** Connects MQTT to the devices. The gateway treats its commands as calls of `devices.set`. */
export function mqttPorts(
  { gateway, privateKey }: Pick<Member, "gateway" | "privateKey">,
  devices: DeviceDirectory,
  newId: () => string,
): MqttPorts {
  return {
    devices,
    seeing,
    operating,
    vault: ownVault(privateKey, "mqtt"),
    runCommand: ({ address, requester }, name, work) =>
      gateway.run(
        { edge: "mqtt", via: "mqtt", requester, origin: { address, correlationId: newId() } },
        { definition: setDevice, target: name, input: { name } },
        work,
      ),
  };
}
