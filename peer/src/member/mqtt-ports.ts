import { operating, seeing, setDevice } from "@pi-controller/devices/contract";
import type { MqttPorts } from "@pi-controller/mqtt";
import type { Member } from "./feature-context.ts";

/** Connects MQTT to the devices and alarms. The gateway treats its commands as calls of `devices.set`. */
export function mqttPorts(
  { gateway }: Pick<Member, "gateway">,
  { alarms, devices }: Pick<MqttPorts, "alarms" | "devices">,
  newId: () => string,
): MqttPorts {
  return {
    devices,
    alarms,
    seeing,
    seeingRule: (name) => ({ verb: "get", resource: "rules", name }),
    operating,
    runCommand: ({ address, requester }, name, work) =>
      gateway.run(
        { edge: "mqtt", via: "mqtt", requester, origin: { address, correlationId: newId() } },
        { definition: setDevice, target: name, input: { name } },
        work,
      ),
  };
}
