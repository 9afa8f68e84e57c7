// The devices, rules and job that a new mesh of `npm start` comes with. They leave the manual's example pins free.
import { type AskApi, bearer, type MeshAccess } from "./mesh-setup.ts";

/** The contact that the tips of `npm start` open and close. It is on the first node. */
export const DEMO_DOOR_PIN = "GPIO27";

const houseDevices = [
  // Closed while nothing drives its simulated pin.
  {
    name: "front-door",
    displayName: "Front door",
    room: "Hall",
    kind: "contact",
    gpio: 27,
    pull: "down",
    activeLow: true,
  },
  { name: "hall-light", displayName: "Hall light", room: "Hall", kind: "switch", gpio: 26 },
  {
    name: "floor-lamp",
    displayName: "Floor lamp",
    room: "Living room",
    kind: "dimmer",
    gpio: 12,
    afterRestart: "last",
  },
  {
    name: "room-climate",
    displayName: "Climate",
    room: "Living room",
    kind: "sensor",
    chip: "bme280",
    address: 0x77,
    intervalSeconds: 10,
  },
];

const greenhouseDevices = [
  {
    name: "sprinkler",
    displayName: "Sprinkler",
    room: "Greenhouse",
    kind: "switch",
    gpio: 16,
    maxOnSeconds: 1_800,
  },
  { name: "roof-vent", displayName: "Roof vent", room: "Greenhouse", kind: "servo", gpio: 13, maxAngle: 90 },
  {
    name: "greenhouse-air",
    displayName: "Air",
    room: "Greenhouse",
    kind: "sensor",
    chip: "dht22",
    gpio: 25,
    intervalSeconds: 10,
  },
];

const rule = {
  name: "welcome-home",
  displayName: "Hall light when the door opens",
  when: { type: "change", device: "front-door", to: "off" },
  actions: [{ type: "set", device: "hall-light", value: "on", forSeconds: 60 }],
};

const job = {
  name: "disk-report",
  command: ["df", "-h", "."],
  placement: { kind: "all" },
  schedule: { cron: "0 * * * *", missed: "skip" },
};

/**
 * Creates the demo through the API. What an interrupted start has already created stays as it is.
 *
 * @param house the first node's API
 * @param greenhouse that of the second node, or the first again
 * @throws Error if a request is refused
 */
export async function createDemoHome(house: AskApi, greenhouse: AskApi, access: MeshAccess): Promise<void> {
  const post = async (ask: AskApi, path: string, body: object): Promise<void> => {
    const headers = { "content-type": "application/json", ...bearer(access) };
    const answer = await ask(`/api/v1/${path}`, { method: "POST", headers, body: JSON.stringify(body) });
    const exists = answer.status === 409 && (answer.body as { code?: string }).code === "ALREADY_EXISTS";
    if (answer.status >= 300 && !exists)
      throw new Error(`POST ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
  };
  // Each node is asked itself, because the others may not have connected to it yet.
  const addDevices = async (ask: AskApi, devices: readonly object[]): Promise<void> => {
    const { node } = (await ask("/api/v1/session")).body as { node: string };
    for (const device of devices) await post(ask, "devices", { ...device, node });
  };
  await addDevices(house, houseDevices);
  await addDevices(greenhouse, greenhouseDevices);
  await post(house, "devices/floor-lamp/state", { value: 60 });
  await post(greenhouse, "devices/roof-vent/state", { value: 30 });
  await post(house, "rules", rule);
  await post(house, "jobs", job);
}
