import { createChannel } from "@pi-controller/alerts/contract";
import type { Client } from "@pi-controller/client";
import { createDevice } from "@pi-controller/devices/contract";
import { setMqtt } from "@pi-controller/mqtt/contract";
import { createRule } from "@pi-controller/rules/contract";
import type { NodeId } from "@pi-controller/schema";
import { type Receiver, startWebhook, type WebhookBody } from "../../support/alert-receivers.ts";
import { BROKER, Mosquitto } from "../../support/mosquitto.ts";
import type { Cleanup } from "../../support/peer-process.ts";
import { waitFor } from "../../support/wait.ts";
import { ROOMS, RULES } from "./rooms.ts";

export const BASE_TOPIC = "house";
const SIGNING_SECRET = "only for this benchmark";

export interface House {
  readonly broker: Mosquitto;
  readonly alerts: Receiver<WebhookBody>;
}

/**
 * Creates the house's devices and rules, and connects the mesh to a real broker and a receiver of alerts. Call it only in a
 * network namespace of its own.
 *
 * @param nodes get the rooms in turn
 */
export async function installHouse(
  cleanup: Cleanup,
  client: Client,
  nodes: readonly NodeId[],
): Promise<House> {
  const broker = new Mosquitto(cleanup, { wrapper: [] });
  const [alerts] = await Promise.all([startWebhook(cleanup, "house", SIGNING_SECRET), broker.run()]);
  const url = `http://${alerts.host}/hooks/house`;
  await client.call(createChannel, { name: "phone", kind: "webhook", url, signingSecret: SIGNING_SECRET });
  for (const [index, [room, devices]] of Object.entries(ROOMS).entries()) {
    const node = nodes[index % nodes.length] as NodeId;
    for (const device of devices) await client.call(createDevice, { ...device, node, room });
  }
  for (const rule of RULES) {
    // A rule is refused until its node has heard of its devices.
    await waitFor(`the rule ${rule.name} is saved`, () => client.call(createRule, rule), {
      withinMs: 60_000,
      everyMs: 1_000,
    });
  }
  const { password: brokerPassword, plainPort, userName } = BROKER;
  await client.call(setMqtt, {
    url: `mqtt://127.0.0.1:${plainPort}`,
    userName,
    brokerPassword,
    baseTopic: BASE_TOPIC,
  });
  return { alerts, broker };
}
