import type { Protection } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

const TRIPPED = "heater on a has tripped";
const block = { rule: "dry", text: "blocked by rule dry" };
const unknown: Partial<Protection> = { blocks: [{ ...block, isUnknown: true }] };

/** A heater with its thermostat. */
async function start() {
  const mesh = await meshWithChannel("a");
  const pi = mesh.pi("a");
  pi.infos.set("heater", { kind: "switch" }).set("room", { kind: "thermostat" });
  const show = async (protection: Partial<Protection>, minutes: number) => {
    for (const name of ["heater", "room"])
      pi.report(name, { status: "ok", values: {}, protection: { rules: [], blocks: [], ...protection } });
    await mesh.minutes(minutes);
  };
  const tripped = () => ({
    trip: { cause: "block", text: "tripped by rule dry", since: new Date(mesh.clock.now()).toISOString() },
  });
  await show({}, 0);
  return { mesh, pi, show, tripped, titles: () => mesh.receiver.titles.flat() };
}

it("reports a trip at once as critical, for the output and not its thermostat", async () => {
  const { mesh, show, tripped } = await start();
  await show(tripped(), 0.005);
  expect(mesh.receiver.received).toMatchObject([
    { title: TRIPPED, severity: "critical", page: "devices/heater" },
  ]);
});

it("neither repeats nor ends a trip at a restart", async () => {
  const { mesh, pi, show, titles, tripped } = await start();
  const protection = tripped();
  await show(protection, 1);
  mesh.crash("a");
  pi.devices.set("heater", { status: "unknown", values: {} });
  await mesh.start("a");
  await mesh.minutes(1);
  await show(protection, 5);
  expect(titles()).toEqual([TRIPPED]);
});

it("reports a trip that follows a reset within a second", async () => {
  const { show, titles, tripped } = await start();
  await show(tripped(), 1);
  await show({}, 0.001);
  await show(tripped(), 1);
  expect(titles()).toEqual([TRIPPED, "heater is no longer tripped", TRIPPED]);
});

it("warns of a block only once it has been unknown for five minutes", async () => {
  const { show, titles } = await start();
  await show(unknown, 4);
  await show({ blocks: [block] }, 10);
  expect(titles()).toEqual([]);
  await show(unknown, 6);
  await show({}, 6);
  expect(titles()).toEqual([
    "heater on a is kept off by a rule that cannot be checked",
    "heater is no longer kept off by a rule that cannot be checked",
  ]);
});

it("does not warn of an unknown block that its rule has reported", async () => {
  const { pi, show, titles } = await start();
  await show(unknown, 5);
  await pi.alerting.raise({
    key: "k",
    severity: "warning",
    title: "Cannot check",
    text: "",
    uncheckedRule: "dry",
  });
  await show(unknown, 10);
  expect(titles()).toEqual(["Cannot check"]);
});

it.each([
  ["once for a heater", "heater", ["heater on a reached its time limit"]],
  ["not at all for a light", "light", []],
])("reports repeated time-outs %s", async (_how, deviceClass, expected) => {
  const { mesh, pi, titles } = await start();
  pi.infos.set("heater", { kind: "switch", class: deviceClass });
  for (let round = 0; round < 3; round++) {
    mesh.emit(pi, "devices.device.timed-out", { name: "heater", seconds: 600 });
    await mesh.minutes(40);
  }
  expect(titles()).toEqual(expected);
});
