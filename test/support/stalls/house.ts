import { join } from "node:path";
import { createDevice, listDevices } from "@pi-controller/devices/contract";
import { NODE_CHANNELS, seedDevices, seedHours } from "@pi-controller/history/testing";
import { createRule } from "@pi-controller/rules/contract";
import { DAY_MS } from "@pi-controller/schema";
import { ROOMS, RULES } from "../../bench/house/rooms.ts";
import { nodeOf } from "../acts.ts";
import { type Cleanup, PeerProcess, type PeerProcessOptions } from "../peer-process.ts";
import { clientOf } from "../pins.ts";
import { waitFor } from "../wait.ts";

/** Has a year of history. */
export const SENSOR = "living-air";
/** Has `CHANGES` changes. */
export const CONTACT = "hall-motion";
const CHANGES = 20_000;

/** Starts a mesh of one with the benchmarks' house and a long history. It has just restarted, so little of its code is loaded. */
export async function startHouse(
  cleanup: Cleanup,
  options: Pick<PeerProcessOptions, "env" | "program">,
): Promise<PeerProcess> {
  const dataDirectory = cleanup.temporaryDirectory();
  const first = cleanup.peer(
    await PeerProcess.start({ ...options, name: "house", dataDirectory, flags: ["--no-mdns"] }),
  );
  await first.claim("home");
  const client = clientOf(first);
  const node = await nodeOf(first);
  await first.send("PUT", "/api/v2/mesh/time-zone", { timeZone: "Europe/Berlin" });
  for (const device of Object.values(ROOMS).flat()) await client.call(createDevice, { ...device, node });
  for (const rule of RULES)
    await waitFor(`the rule ${rule.name} is saved`, () => client.call(createRule, rule));
  const { items } = await client.call(listDevices, {});
  await first.kill("SIGTERM");

  const nowMs = Date.now();
  const channelsOf = (device: string) => items.find(({ name }) => name === device)?.channels ?? [];
  for (const [series, channels] of [
    [SENSOR, channelsOf(SENSOR)],
    ["@node", NODE_CHANNELS],
  ] as const) {
    await seedHours(join(dataDirectory, "history"), {
      columns: channels.map(({ decimals, name, type, unit }) => ({ decimals, name, series, type, unit })),
      fromMs: nowMs - 365 * DAY_MS,
      toMs: nowMs,
      valueAt: (hour) => ({ min: 10, value: 20 + Math.sin(hour), max: 30 }),
    });
  }
  const device = {
    name: CONTACT,
    displayName: CONTACT,
    node,
    kind: "contact",
    channels: channelsOf(CONTACT),
  } as const;
  const states = Array.from({ length: CHANGES }, (_, index) => ({
    atMs: nowMs - DAY_MS + index * (DAY_MS / CHANGES),
    state: {
      status: "ok",
      values: Object.fromEntries(device.channels.map(({ name }) => [name, index % 2])),
    } as const,
  }));
  await seedDevices(dataDirectory, [{ device, states }], nowMs);

  const peer = cleanup.peer(await first.again());
  await waitFor("the house runs", async () => {
    const devices = await clientOf(peer).call(listDevices, {});
    return devices.items.every(({ kind, state }) => kind !== "switch" || state.status !== "unknown");
  });
  return peer;
}
