import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { serveMethod } from "@pi-controller/mesh";
import { implement } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { mqttBackupPart } from "./backup-part.ts";
import { deleteMqtt, getMqtt, setMqtt } from "./contract/index.ts";
import {
  CONNECTION,
  CONNECTION_KIND,
  connectionCollection,
  getBridgeStatus,
  idleStatus,
  secretMethod,
} from "./messages.ts";
import type { MqttComponents } from "./ports.ts";

/** Publishes this node and its devices to an MQTT broker. Nothing is imported until a connection has been set. */
export function mqttFeature(components: MqttComponents): Feature {
  const { documents, logger, network } = components;
  const records = documents.mesh.collection(connectionCollection);
  const service = new LazyService("mqtt", async () => {
    const { MqttService } = await import("./mqtt-service.ts");
    return new MqttService(components, { path: components.paths.connection });
  });
  const ifUsed = async () => (records.get(CONNECTION) === undefined ? service.loaded : service.load());
  const loader = backgroundService("mqtt loader", (subscriptions) => {
    const load = () =>
      void ifUsed().catch((error: unknown) => logger.warn({ error }, "Could not start MQTT"));
    subscriptions.add(
      records.observe(load),
      serveMethod(network, secretMethod, async ({ digest }) => (await inUse()).secretFor(digest)),
    );
    load();
  });

  async function inUse() {
    const loaded = await ifUsed();
    if (loaded === undefined) throw new MeshError("NOT_FOUND", "There is no MQTT connection");
    return loaded;
  }

  return {
    procedures: [
      implement(
        getMqtt,
        async (_, call) => (await ifUsed())?.overview(call) ?? { connection: null, nodes: [] },
      ),
      implement(setMqtt, async (change, call) => (await service.load()).set(change, call)),
      implement(deleteMqtt, async (_, call) => (await inUse()).delete(call)),
      implement(getBridgeStatus, async () => (await ifUsed())?.status() ?? idleStatus("off")),
    ],
    services: [service, loader],
    signedRecords: [{ kind: CONNECTION_KIND, list: async () => (await ifUsed())?.signedRecords() ?? [] }],
    backupParts: [mqttBackupPart(async () => (await ifUsed())?.connection())],
  };
}
