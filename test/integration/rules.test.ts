// Features: devices, jobs, pins, rules, sensors

import { createDevice, getDevice, setDevice } from "@pi-controller/devices/contract";
import { listJobs, submitJob } from "@pi-controller/jobs/contract";
import { clearStopOfAll, stopAllPins } from "@pi-controller/pins/contract";
import { createRule, deleteRule, getRule, listRules } from "@pi-controller/rules/contract";
import { afterAll, beforeAll, expect, it } from "vitest";
import { nodeOf } from "../support/acts.ts";
import { DEFAULT_DETECTOR } from "../support/failure-detector.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { setSensors } from "../support/sensors.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** The user is connected to the house. The rules run in the greenhouse. */
let house: PeerProcess;
let greenhouse: PeerProcess;

const stateOf = async (name: string) => (await clientOf(greenhouse).call(getDevice, { name })).state;
const ruleOf = (name: string) => clientOf(greenhouse).call(getRule, { name });
const switched = (on: 0 | 1, rule: string) => ({ values: { on }, changedBy: { type: "rule", name: rule } });

beforeAll(async () => {
  [house, greenhouse] = await startMesh(cleanup, 2, { env: DEFAULT_DETECTOR });
  setSensors(greenhouse, "bme280 temperature=25");
  const [client, node] = [clientOf(house), await nodeOf(greenhouse)];
  await client.call(createDevice, { name: "air", node, kind: "sensor", chip: "bme280", intervalSeconds: 1 });
  await client.call(createDevice, { name: "heater", node, kind: "switch", gpio: 17 });
  await client.call(createDevice, { name: "pump", node, kind: "switch", gpio: 22 });
  await client.call(createDevice, { name: "watering", node: await nodeOf(house), kind: "switch", gpio: 17 });
});

it("follows a device of another node, and runs a job there without its user", async () => {
  await expect.poll(async () => (await stateOf("watering")).status).toBe("ok");
  const client = clientOf(house);
  const placement = { kind: "nodes" as const, nodes: [await nodeOf(house)] };
  await client.call(submitJob, {
    name: "note",
    command: ["true"],
    schedule: { cron: "@yearly" },
    paused: true,
    placement,
  });
  const jobsAt = async (peer: PeerProcess) => (await clientOf(peer).call(listJobs, { name: "note" })).items;
  await expect.poll(() => jobsAt(greenhouse)).toHaveLength(1);
  // With a wait, the rule fires even if the first state that it sees is already on.
  const when = { type: "change", device: "watering", to: "on", forSeconds: 0.1 } as const;
  const actions = [
    { type: "set", device: "pump", value: "on" } as const,
    { type: "job", job: "note" } as const,
  ];
  expect(await client.call(createRule, { name: "water", when, actions })).toMatchObject({
    runsOn: await nodeOf(greenhouse),
  });

  await client.call(setDevice, { name: "watering", value: "on" });
  await expect.poll(() => stateOf("pump")).toMatchObject(switched(1, "water"));
  await expect.poll(() => jobsAt(house)).toMatchObject([{ kind: "schedule" }, { state: "succeeded" }]);
  const back = {
    name: "back",
    when: { ...when, device: "pump" },
    actions: [
      { type: "set", device: "pump", value: "off" } as const,
      { type: "set", device: "watering", value: "off" } as const,
      { type: "wait", forSeconds: 0.1 } as const,
      { type: "set", device: "watering", value: "on" } as const,
    ],
  };
  await expect(client.call(createRule, back)).rejects.toThrow("back → water → back");
});

it("holds the temperature while cut off and after a crash, and stops heating if the sensor fails", async () => {
  const thermostat = { sensor: "air", output: "heater", target: 18, minOnSeconds: 0, minOffSeconds: 0 };
  await clientOf(house).call(createRule, { name: "frost", thermostat });

  // A frozen peer answers nothing and closes no connection, which is how a cut cable looks from the other end.
  house.signal("SIGSTOP");
  cleanup.add(() => house.signal("SIGCONT"));
  await expect.poll(() => greenhouse.stateOf("pi-a")).toBe("dead");
  await expect.poll(() => stateOf("pump")).toMatchObject(switched(0, "water"));
  expect(await ruleOf("water")).toMatchObject({
    status: "failing",
    problem: expect.stringContaining("watering"),
  });

  for (const [celsius, on] of [
    [10, 1],
    [25, 0],
  ] as const) {
    setSensors(greenhouse, `bme280 temperature=${celsius}`);
    await expect.poll(() => stateOf("heater")).toMatchObject(switched(on, "frost"));
  }

  await greenhouse.kill("SIGKILL");
  setSensors(greenhouse, "bme280 temperature=10");
  greenhouse = cleanup.peer(await greenhouse.again());
  await expect.poll(() => stateOf("heater")).toMatchObject(switched(1, "frost"));

  setSensors(greenhouse, "bme280 unplugged");
  await expect.poll(() => stateOf("heater")).toMatchObject(switched(0, "frost"));
  expect(await ruleOf("frost")).toMatchObject({
    status: "failing",
    problem: expect.stringContaining("air has failed"),
  });
});

it("obeys the emergency stop, and switches the heater off when the thermostat is deleted", async () => {
  const client = clientOf(greenhouse);
  setSensors(greenhouse, "bme280 temperature=10");
  await expect.poll(() => stateOf("heater")).toMatchObject(switched(1, "frost"));
  await client.call(stopAllPins, {});
  await expect
    .poll(() => ruleOf("frost"))
    .toMatchObject({ problem: "heater is blocked by an emergency stop" });
  expect(await stateOf("heater")).toMatchObject({ status: "stopped", values: { on: 0 } });
  await client.call(clearStopOfAll, {});
  await expect.poll(() => stateOf("heater")).toMatchObject(switched(1, "frost"));

  await client.call(deleteRule, { name: "frost" });
  expect(await stateOf("heater")).toMatchObject(switched(0, "frost"));
  expect((await client.call(listRules, {})).items).toMatchObject([{ name: "water" }]);
});
