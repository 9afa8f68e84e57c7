import type { BrokerUse, DeviceBroker } from "@pi-controller/device-model";
import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { withResources } from "@pi-controller/feature/resources";
import { implement, withDryRun } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import { connectionStore } from "./connection/connection-store.ts";
import { deleteMqtt, getMqtt, setMqtt } from "./contract/index.ts";
import type { DeviceLink, LinkAccess } from "./device-link.ts";
import { getBridgeStatus, idleStatus } from "./messages.ts";
import type { MqttComponents } from "./ports.ts";

export interface MqttFeature extends Feature {
  /** Also works before the feature has started and after it has stopped. */
  readonly broker: (use: BrokerUse) => Promise<DeviceBroker>;
}

/** Publishes this node and its devices to an MQTT broker. The bridge is not imported until a connection has been set. */
export function mqttFeature(components: MqttComponents): MqttFeature {
  const { logger, network } = components;
  const store = connectionStore(components);
  const links = new Map<BrokerUse, DeviceLink>();
  let access: LinkAccess | undefined;
  const service = new LazyService("mqtt", async () => {
    const { MqttService } = await import("./mqtt-service.ts");
    return new MqttService(components, { onAccess, store });
  });
  const isUsed = () => store.find() !== undefined || store.isContested();
  const ifUsed = async () => (isUsed() ? service.load() : service.loaded);
  const loader = backgroundService("mqtt loader", (subscriptions) => {
    const load = () =>
      void ifUsed().catch((error: unknown) => logger.warn({ error }, "Could not start MQTT"));
    subscriptions.add(store.observe(load));
    load();
  });

  function onAccess(next: LinkAccess): void {
    access = next;
    for (const link of links.values()) link.configure(next);
  }

  async function broker(use: BrokerUse): Promise<DeviceBroker> {
    const [{ DeviceLink }, { connect }] = await Promise.all([
      import("./device-link.ts"),
      import("./broker/connect.ts"),
    ]);
    const link = links.get(use) ?? new DeviceLink({ ...components, connect, self: network.self }, use);
    links.set(use, link);
    link.configure(access ?? (isUsed() ? "pending" : "none"));
    return link;
  }

  return withResources([store], {
    broker,
    procedures: [
      implement(getMqtt, async (_, call) => {
        await store.log.adopt();
        call.tell?.({ revision: store.revisionOf() });
        return isUsed() ? (await service.load()).overview(call) : { connection: null, nodes: [] };
      }),
      withDryRun(implement(setMqtt, async (change, call) => (await service.load()).set(change, call))),
      withDryRun(
        implement(deleteMqtt, (_, call) => {
          const remove = (): undefined => {
            if (!store.isContested()) store.require();
          };
          return store.edit("mqtt", remove, call);
        }),
      ),
      implement(getBridgeStatus, async () => (await ifUsed())?.status() ?? idleStatus("off")),
    ],
    services: [service, loader],
    problems: {
      current: () => service.loaded?.outageFindings() ?? [],
      onRequest: async () => service.loaded?.setupProblems() ?? [],
    },
  });
}
