import { type Device, familyRules, getDevice, listDevices, setDevice } from "@pi-controller/devices/contract";
import { expect, it } from "vitest";
import { agree, startEdge } from "../testing/test-edge.ts";

const pump: Device = {
  name: "pump",
  displayName: "pump",
  room: "Garden",
  node: "node-garden",
  nodeName: "shed",
  kind: "switch",
  channels: [{ name: "on", type: "binary", unit: "", decimals: 0 }],
  settings: { kind: "switch", gpio: 17, maxOnSeconds: 600 },
  state: { status: "ok", values: { on: 0 } },
};
const thermometer: Device = {
  ...pump,
  name: "soil",
  kind: "sensor",
  channels: [{ name: "temperature", type: "gauge", unit: "°C", decimals: 1 }],
  state: { status: "failed", values: {}, problem: "It does not answer" },
};

const SWITCHED_ON: Device["state"] = {
  status: "ok",
  values: { on: 1 },
  changedBy: { type: "user", name: "ada" },
};

async function start(answer = SWITCHED_ON, changed: Partial<Device> = {}) {
  const { changes, connect, standIn } = await startEdge();
  const devices = [{ ...pump, name: "lamp", room: "Hall" }, { ...pump, ...changed }, thermometer];
  standIn(listDevices, () => ({ items: devices }));
  standIn(getDevice, ({ name }) => devices.find((each) => each.name === name));
  standIn(setDevice, () => answer);
  const questions: string[] = [];
  const reply = (question: string) => {
    questions.push(question);
    return agree();
  };
  const { call } = await connect({ reply, rules: familyRules(["pump", "soil"]) });
  return { call, changes, questions };
}

it("lists the devices of a room, with failed ones first and without a reading", async () => {
  const { call } = await start();
  const { data } = await call("read_devices", { search: "garden" });
  expect(data).toMatchObject({
    devices: [
      { name: "soil", status: "failed", problem: "It does not answer" },
      { name: "pump", values: { on: "off" } },
    ],
  });
  expect(data).toHaveProperty("devices.0.values", {});
});

it("has the user confirm the state that a toggle leads to, and its time limit", async () => {
  const { call, changes, questions } = await start();
  const { data } = await call("set_device", { name: "pump", value: "toggle" });
  expect(questions.join()).toMatch(/Set pump on shed to on.*within 600 s/s);
  expect(changes).toEqual([{ name: "devices.set", input: { name: "pump", value: "on" } }]);
  expect(data).toMatchObject({ values: { on: "on" }, changedBy: "ada" });
});

it("reports why and until when a command is delayed", async () => {
  const until = new Date(10_000).toISOString();
  const overruled = { text: "ada wants it on", value: 1 };
  const reason = { source: "interlock", text: "its interlock's dead time", until, overruled };
  const { call } = await start({ status: "ok", values: { on: 0 }, reason });
  const { data } = await call("set_device", { name: "pump", value: "on" });
  expect(data).toMatchObject({
    status: "ok",
    reason: `its interlock's dead time until ${until}; ada wants it on`,
    goesOnAt: until,
  });
});

it("sets neither a sensor nor a device outside the role", async () => {
  const { call, changes } = await start();
  expect(JSON.stringify(await call("set_device", { name: "soil", value: "on" }))).toContain("cannot be set");
  expect(JSON.stringify(await call("set_device", { name: "lamp", value: "on" }))).toContain("has no right");
  expect(changes).toEqual([]);
});

const block = { rule: "dry-run", text: "blocked by rule dry-run while tank is open" };
const trip = {
  cause: "time-limit",
  text: "tripped because it reached its time limit",
  since: new Date(0).toISOString(),
};

function startProtected(protection: Partial<Device["state"]["protection"]>): ReturnType<typeof start> {
  return start(SWITCHED_ON, {
    state: { ...pump.state, protection: { rules: ["dry-run"], blocks: [], ...protection } },
  });
}

it("lists a tripped device first, with its trip", async () => {
  const { call } = await startProtected({ trip });
  expect((await call("read_devices", {})).data).toHaveProperty("devices.0.protection.trip", trip);
});

it.each([
  [block.text, { blocks: [block] }],
  [trip.text, { trip }],
])("does not offer to switch on a pump that is %s", async (text, protection) => {
  const { call, changes, questions } = await startProtected(protection);
  expect(JSON.stringify(await call("set_device", { name: "pump", value: "toggle" }))).toContain(text);
  expect([...questions, ...changes]).toEqual([]);
});

it.each([
  ["off", "in force", block],
  ["on", "lifted", { ...block, lifted: { by: "ada", until: trip.since } }],
])("switches a pump %s while its block is %s", async (value, _state, each) => {
  const { call, changes } = await startProtected({ blocks: [each] });
  await call("set_device", { name: "pump", value });
  expect(changes).toEqual([{ name: "devices.set", input: { name: "pump", value } }]);
});
