// Prints as JSON the memory of one peer that runs a whole house, and of Home Assistant with the same entities. It has to run
// in a network namespace of its own.
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { sendAlert } from "@pi-controller/alerts/contract";
import { createClient } from "@pi-controller/client";
import type { NodeId } from "@pi-controller/schema";
import { askAt } from "../../../scripts/mesh-setup.ts";
import { BundledPeers } from "../../support/bundled-peers.ts";
import { HomeAssistant } from "../../support/home-assistant.ts";
import { fetchJson, withCleanup } from "../../support/peer-process.ts";
import { waitFor } from "../../support/wait.ts";
import { installHouse } from "../house/install.ts";
import { BOARD, ROOMS, RULES } from "../house/rooms.ts";
import { memoryOf } from "./usage.ts";

const idleSeconds = Number(process.argv[2]);
const PATIENTLY = { withinMs: 180_000, everyMs: 500 };

await withCleanup(async (cleanup) => {
  const directory = cleanup.temporaryDirectory();
  const peers = new BundledPeers(directory, BOARD);
  cleanup.add(() => peers.kill());
  const place = await peers.place("house");
  const access = await peers.makeMesh([place]);
  // Processes that run the same binary share its pages, which would lower the peer's PSS.
  const launchedNode = join(directory, "node");
  copyFileSync(process.execPath, launchedNode);
  const peer = await peers.start(place, { launchedNode });
  const client = createClient({ baseUrl: peer.url, credentials: { bearer: access.apiToken } });
  const { node } = (await askAt(peer.url)("/api/v2/session")).body as { readonly node: NodeId };
  const { alerts } = await installHouse(cleanup, client, [node]);

  const configuration = { history: {}, automation: RULES.map(({ name }) => automation(name)) };
  const homeAssistant = new HomeAssistant(cleanup, { wrapper: [], fetchJson }, configuration);
  await homeAssistant.setUp();
  await waitFor("Home Assistant has all devices", () => hasAllDevices(homeAssistant), PATIENTLY);
  // The code that sends alerts is loaded for the first one.
  await client.call(sendAlert, { title: "The house is set up" });
  await waitFor("an alert arrives", async () => (await alerts.messages()).length > 0, PATIENTLY);

  await sleep(idleSeconds * 1_000);
  console.log(JSON.stringify({ peer: memoryOf(peer.child), homeAssistant: memoryOf(homeAssistant) }));
});

/** Takes the place of one of our rules. It never fires, so that it leaves the outputs to the peer. */
function automation(alias: string): object {
  return {
    alias,
    triggers: [{ trigger: "state", entity_id: "switch.holiday", to: "on" }],
    actions: [{ action: "light.turn_on", target: { entity_id: "light.hall_light" } }],
  };
}

async function hasAllDevices(homeAssistant: HomeAssistant): Promise<boolean> {
  const ids = Object.keys(await homeAssistant.entities());
  return Object.values(ROOMS)
    .flat()
    .every(({ name }) =>
      ids.some((id) => !id.startsWith("automation.") && id.includes(name.replaceAll("-", "_"))),
    );
}
