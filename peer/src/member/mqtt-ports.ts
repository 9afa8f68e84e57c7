import { formerMeshNodes, isBeingRestored } from "@pi-controller/backups";
import { operating, seeing, setDevice } from "@pi-controller/devices/contract";
import type { MqttPorts } from "@pi-controller/mqtt";
import type { Member } from "./feature-context.ts";

/** Connects MQTT to the devices and alarms. The gateway treats its commands as calls of `devices.set`. */
export function mqttPorts(
  { documents, gateway }: Pick<Member, "documents" | "gateway">,
  { alarms, devices, isBeingReplaced }: Required<Pick<MqttPorts, "alarms" | "devices" | "isBeingReplaced">>,
  newId: () => string,
): MqttPorts {
  const isOfFormerMesh = (node: string) => formerMeshNodes(documents.mesh).includes(node);
  return {
    devices,
    alarms,
    isOfFormerMesh,
    isBeingReplaced: (node) =>
      isOfFormerMesh(node) ? isBeingRestored(documents.mesh, node) : isBeingReplaced(node),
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
