import { expect, it } from "vitest";
import { asAda, SECRET_URL, TestMesh } from "../testing/mesh.fixture.ts";

it("reports sustained overheating once, despite flapping and restarts", async () => {
  const mesh = await TestMesh.withChannel("abcd");
  const node = mesh.node("d");
  for (const minutes of [0.5, 3, 3, 3]) {
    node.alarms.isHot = true;
    await mesh.minutes(minutes);
    if (minutes < 1) expect(mesh.titles).toEqual([]);
    node.alarms.isHot = false;
    await node.kill();
    await mesh.start(node);
    await mesh.minutes(2);
  }
  await mesh.minutes(5);
  expect(mesh.titles).toEqual([["d is too hot"], ["d has cooled down"]]);
});

it("reports repeated voltage dips, but not a single one", async () => {
  const mesh = await TestMesh.withChannel("a");
  const { alarms } = mesh.node("a");
  for (let dip = 0; dip < 3; dip++) {
    expect(mesh.titles).toEqual([]);
    alarms.voltageDipsMs = [...alarms.voltageDipsMs, mesh.clock.monotonic()];
    await mesh.minutes(2);
  }
  expect(mesh.titles).toEqual([["a has under-voltage"]]);
});

it("reports a disk that is too full to store the alert", async () => {
  const mesh = await TestMesh.withChannel("a");
  const node = mesh.node("a");
  node.stateFile.isFull = true;
  for (const used of [1, 0.87, 0.95, 0.5]) {
    node.diskUsed = used;
    await mesh.minutes(10);
  }
  expect(mesh.titles).toEqual([["The disk on a is nearly full"], ["The disk on a has free space again"]]);
});

it("does not report a failed sensor as recovered while its status is unknown", async () => {
  const mesh = await TestMesh.withChannel("ab");
  const { devices } = mesh.node("b");
  for (const name of ["soil", "air"]) devices.set(name, { status: "failed", values: {}, problem: "Bad CRC" });
  await mesh.minutes(2);
  devices.set("soil", { status: "ok", values: {} }).set("air", { status: "unknown", values: {} });
  await mesh.minutes(10);
  expect(mesh.titles.map((titles) => titles.sort())).toEqual([
    ["air on b has failed", "soil on b has failed"],
    ["soil is working again"],
  ]);
  expect(mesh.received[0]?.text).toContain("Bad CRC");
});

it("reports an unreliable sensor even while it is working", async () => {
  const mesh = await TestMesh.withChannel("a");
  const { devices } = mesh.node("a");
  devices.set("air", { status: "ok", values: {}, warning: "It keeps failing" });
  await mesh.minutes(2);
  devices.set("air", { status: "ok", values: {} });
  await mesh.minutes(10);
  expect(mesh.titles).toEqual([["air on a is unreliable"], ["air is reliable again"]]);
});

it("reports a repeatedly failing job once an hour, even if gossip loses the event", async () => {
  const mesh = await TestMesh.withChannel("abcd");
  const [outsider = mesh.node("none")] = mesh.members.filter(({ hasSecret }) => !hasSecret);
  for (let minute = 0; minute < 90; minute++) {
    mesh.emit(outsider, "jobs.run.failed", { name: "sync", reason: "exit 1" }, [outsider]);
    await mesh.minutes(1);
  }
  const title = `The job sync failed on ${outsider.name}`;
  expect(mesh.titles).toEqual([[title], [title]]);
});

it("reports a mesh-wide emergency stop once, and ignores topics that are not selected", async () => {
  const mesh = await TestMesh.withChannel("abc", { topics: ["stops"] });
  for (const node of mesh.members) {
    mesh.emit(node, "gpio.stop.set", { scope: "mesh", cause: "user", by: "ada", reason: "", stop: "stop-1" });
    mesh.emit(node, "backup.copy.failed", { target: "usb", problem: "No drive" });
    await mesh.minutes(1);
  }
  expect(mesh.titles).toEqual([["Emergency stop on all nodes"]]);
});

it("rate-limits alerts for automatic emergency stops, but not for manual ones", async () => {
  const mesh = await TestMesh.withChannel("a");
  for (let minute = 0; minute < 3; minute++) {
    for (const cause of ["under-voltage", "user"]) {
      mesh.emit(mesh.node("a"), "gpio.stop.set", { scope: "node", cause, by: "ada", reason: "" });
    }
    await mesh.minutes(1);
  }
  expect(mesh.titles.map(({ length }) => length)).toEqual([2, 1, 1]);
});

it("lists a problem once even if channels report it after different delays", async () => {
  const mesh = await TestMesh.withChannel("a");
  const { alarms, alerting } = mesh.node("a");
  await alerting.editor.create({ name: "tablet", kind: "ntfy", url: SECRET_URL, delaySeconds: 10 }, asAda);
  for (const isHot of [true, false, true]) {
    alarms.isHot = isHot;
    await mesh.minutes(6);
  }
  expect(await alerting.views.alerts()).toMatchObject(
    ["a is too hot", "a has cooled down", "a is too hot"].map((title) => ({
      title,
      delivered: ["phone", "tablet"],
    })),
  );
});

it.each([
  ["backup.failed", "A backup failed on b"],
  ["backup.creation.failed", "b could not make the scheduled backup"],
  ["backup.copy.failed", "b could not copy backups to a target"],
  ["storage.wear.high", "The disk on b is wearing out"],
  ["rules.rule.suspended", "The rule frost was suspended"],
  ["rules.rule.failed", "The rule frost has stopped working"],
])("reports %s once, with its cause", async (type, title) => {
  const mesh = await TestMesh.withChannel("ab");
  const data = type.startsWith("rules.") ? { name: "frost", reason: "The cause" } : { problem: "The cause" };
  mesh.emit(mesh.node("b"), type, data);
  await mesh.minutes(1);
  expect(mesh.received).toMatchObject([{ alerts: [{ title, text: "The cause" }] }]);
});

it("reports a node that booted from an old copy of its SD card", async () => {
  const mesh = await TestMesh.withChannel("ab");
  mesh.emit(mesh.node("b"), "storage.card.outdated", {});
  await mesh.minutes(1);
  expect(mesh.received).toMatchObject([{ alerts: [{ title: "b booted from an old copy of its SD card" }] }]);
});
