import type { BrokerUse, DeviceBroker } from "@pi-controller/device-model";
import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { afterLoading } from "@pi-controller/feature/state";
import { serveMethod } from "@pi-controller/mesh";
import { implement, withDryRun } from "@pi-controller/procedures";
import { backgroundService, Emitter } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { mqttBackupPart } from "./backup-part.ts";
import { deleteMqtt, getMqtt, setMqtt } from "./contract/index.ts";
import type { DeviceLink, LinkAccess } from "./device-link.ts";
import {
  CONNECTION,
  CONNECTION_KIND,
  connectionCollection,
  connectionFormat,
  getBridgeStatus,
  idleStatus,
  secretMethod,
} from "./messages.ts";
import type { MqttComponents } from "./ports.ts";

export interface MqttFeature extends Feature {
  /** Also works before the feature has started and after it has stopped. */
  readonly broker: (use: BrokerUse) => Promise<DeviceBroker>;
}

/** Publishes this node and its devices to an MQTT broker. Nothing is imported until a connection has been set. */
export function mqttFeature(components: MqttComponents): MqttFeature {
  const { documents, logger, network, state } = components;
  const records = documents.mesh.collection(connectionCollection);
  const links = new Map<BrokerUse, DeviceLink>();
  const changes = new Emitter<void>((error) => logger.error({ error }, "A listener for MQTT failed"));
  let access: LinkAccess | undefined;
  const service = new LazyService("mqtt", async () => {
    const { MqttService } = await import("./mqtt-service.ts");
    return new MqttService(components, { onAccess });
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

  function onAccess(next: LinkAccess): void {
    access = next;
    changes.emit();
    for (const link of links.values()) link.configure(next);
  }

  async function broker(use: BrokerUse): Promise<DeviceBroker> {
    const [{ DeviceLink }, { connect }] = await Promise.all([
      import("./device-link.ts"),
      import("./broker/connect.ts"),
    ]);
    const link = links.get(use) ?? new DeviceLink({ ...components, connect, self: network.self }, use);
    links.set(use, link);
    link.configure(access ?? (records.get(CONNECTION) === undefined ? "none" : "pending"));
    return link;
  }

  async function inUse() {
    const loaded = await ifUsed();
    if (loaded === undefined) throw new MeshError("NOT_FOUND", "There is no MQTT connection");
    return loaded;
  }

  return {
    broker,
    procedures: [
      implement(getMqtt, async (_, call) => {
        const loaded = await ifUsed();
        if (loaded !== undefined) return loaded.overview(call);
        call.tell?.({ revision: "none" });
        return { connection: null, nodes: [] };
      }),
      withDryRun(implement(setMqtt, async (change, call) => (await service.load()).set(change, call))),
      implement(deleteMqtt, async (_, call) => (await inUse()).delete(call)),
      implement(getBridgeStatus, async () => (await ifUsed())?.status() ?? idleStatus("off")),
    ],
    services: [service, afterLoading([state.open("connection", connectionFormat)], loader)],
    problems: {
      current: () => service.loaded?.outageFindings() ?? [],
      onRequest: async () => (await service.loaded?.setupProblems()) ?? [],
    },
    signedRecords: [{ kind: CONNECTION_KIND, list: async () => (await ifUsed())?.signedRecords() ?? [] }],
    conflicts: async () => (await ifUsed())?.conflicts() ?? [],
    backupParts: [
      mqttBackupPart(
        async () => (await ifUsed())?.stored(),
        (listener) => changes.on(listener),
      ),
    ],
  };
}
