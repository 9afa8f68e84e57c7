import { expect, it } from "vitest";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

it("reports a repeatedly failing job once an hour, even if gossip loses the event", async () => {
  const mesh = await meshWithChannel("abcd");
  const [outsider = mesh.pi("none")] = mesh.running().filter(({ hasSecret }) => !hasSecret);
  for (let minute = 0; minute < 90; minute++) {
    mesh.emit(outsider, "jobs.run.failed", { name: "sync", reason: "exit 1" }, [outsider]);
    await mesh.minutes(1);
  }
  const title = `The job sync failed on ${outsider.name}`;
  expect(mesh.receiver.titles).toEqual([[title], [title]]);
});

it("reports a mesh-wide emergency stop once, and ignores topics that are not selected", async () => {
  const mesh = await meshWithChannel("abc", { topics: ["stops"] });
  for (const node of mesh.running()) {
    mesh.emit(node, "gpio.stop.set", { scope: "mesh", cause: "user", by: "ada", reason: "", stop: "stop-1" });
    mesh.emit(node, "backup.copy.failed", { target: "usb", problem: "No drive" });
    await mesh.minutes(1);
  }
  expect(mesh.receiver.titles).toEqual([["Emergency stop on all nodes"]]);
});

it.each([
  ["gpio.guard.tripped", "The output guard switched heater off on a"],
  ["gpio.guard.failed", "The output guard is not working on a"],
])("reports a repeated %s once, under the topic of emergency stops", async (type, title) => {
  const mesh = await meshWithChannel("a", { topics: ["stops"] });
  for (let minute = 0; minute < 2; minute++) {
    mesh.emit(mesh.pi("a"), type, { resource: "GPIO17", name: "heater" });
    await mesh.minutes(1);
  }
  expect(mesh.receiver.titles).toEqual([[title]]);
});

it("rate-limits alerts for automatic emergency stops, but not for manual ones", async () => {
  const mesh = await meshWithChannel("a");
  for (let minute = 0; minute < 3; minute++) {
    for (const cause of ["under-voltage", "user"]) {
      mesh.emit(mesh.pi("a"), "gpio.stop.set", { scope: "node", cause, by: "ada", reason: "" });
    }
    await mesh.minutes(1);
  }
  expect(mesh.receiver.titles.map(({ length }) => length)).toEqual([2, 1, 1]);
});

it.each([
  ["backup.failed", "A backup failed on b"],
  ["backup.creation.failed", "b could not make the scheduled backup"],
  ["kubernetes.template.omitted", "b could not back up a cluster template"],
  ["backup.copy.failed", "b could not copy backups to a target"],
  ["storage.wear.high", "The disk on b is wearing out"],
  ["rules.rule.suspended", "The rule frost was suspended"],
  ["rules.rule.failed", "The rule frost has stopped working"],
])("reports %s once, with its cause", async (type, title) => {
  const mesh = await meshWithChannel("ab");
  const data = type.startsWith("rules.") ? { name: "frost", reason: "The cause" } : { problem: "The cause" };
  mesh.emit(mesh.pi("b"), type, data);
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([{ alerts: [{ title, text: "The cause" }] }]);
});

it.each([
  [
    "operation.schedule.failed",
    { operation: "1", title: "Update b", problem: "The cause" },
    "Update b: failed",
  ],
  ["upgrades.debian.restart-needed", { reason: "The cause" }, "b needs a restart to finish its updates"],
  ["upgrades.update.check-failed", { problem: "The cause" }, "The check for new releases failed"],
])("reports %s, with its cause", async (type, data, title) => {
  const mesh = await meshWithChannel("ab");
  mesh.emit(mesh.pi("b"), type, data);
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([{ alerts: [{ title, text: "The cause" }] }]);
});

it("reports a new release once, although two nodes have found it", async () => {
  const mesh = await meshWithChannel("ab");
  for (const name of "ab") mesh.emit(mesh.pi(name), "upgrades.update.available", { version: "9.0.0" });
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([{ alerts: [{ title: "Pi-Controller 9.0.0 is available" }] }]);
});

it("reports a node that booted from an old copy of its SD card", async () => {
  const mesh = await meshWithChannel("ab");
  mesh.emit(mesh.pi("b"), "storage.card.outdated", {});
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([
    { alerts: [{ title: "b booted from an old copy of its SD card" }] },
  ]);
});

it("reports an app that was rolled back, with the reason", async () => {
  const mesh = await meshWithChannel("ab");
  mesh.emit(mesh.pi("b"), "apps.app.rolled-back", { app: "wiki", reason: "The cause" });
  await mesh.minutes(1);
  expect(mesh.receiver.received).toMatchObject([
    { alerts: [{ title: "The app wiki on b was rolled back", text: "The cause" }] },
  ]);
});

it.each([
  ["once for a heater", "heater", ["Shed on a reached its time limit"]],
  ["not at all for a light", "light", []],
])("reports repeated time-outs %s", async (_how, deviceClass, expected) => {
  const mesh = await meshWithChannel("a");
  const pi = mesh.pi("a");
  pi.devices = [
    { name: "shed", displayName: "Shed", node: pi.id, kind: "switch", class: deviceClass, channels: [] },
  ];
  for (let round = 0; round < 3; round++) {
    mesh.emit(pi, "devices.device.timed-out", { name: "shed", seconds: 600 });
    await mesh.minutes(40);
  }
  expect(mesh.receiver.titles.flat()).toEqual(expected);
});

it("leaves the lost run of a device's script to that device's own alert", async () => {
  const mesh = await meshWithChannel("a");
  mesh.emit(mesh.pi("a"), "jobs.run.lost", { name: "sensor-tank", reason: "restarted", device: "tank" });
  mesh.emit(mesh.pi("a"), "jobs.run.lost", { name: "sync", reason: "restarted" });
  await mesh.minutes(2);
  expect(mesh.receiver.titles).toEqual([["The job sync lost a run on a"]]);
});
