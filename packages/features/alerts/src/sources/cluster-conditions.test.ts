import { expect, it } from "vitest";
import type { ClusterCheck } from "../ports.ts";
import { meshWithChannel } from "../testing/alerts.fixture.ts";

const broken: ClusterCheck = {
  key: "k3s",
  cluster: "home",
  isBad: true,
  isCritical: false,
  title: "K3s is not working",
  text: "Start it",
  recoveryTitle: "K3s is working again",
  graceMs: 300_000,
  causedBy: [],
};

it("reports a cluster's problem only after its grace period", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").clusterChecks = [broken];
  await mesh.minutes(4);
  expect(mesh.receiver.titles).toEqual([]);
  await mesh.minutes(3);
  expect(mesh.receiver.titles).toEqual([[broken.title]]);
});

it("sends a cluster's all-clear after a restart, even if another alert precedes the first check", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").clusterChecks = [broken];
  await mesh.minutes(7);
  mesh.crash("a");
  mesh.pi("a").clusterChecks = [];
  await mesh.start("a");
  mesh.pi("a").alarms.isHot = true;
  await mesh.minutes(3);
  mesh.pi("a").clusterChecks = [{ ...broken, isBad: false }];
  await mesh.minutes(10);
  expect(mesh.receiver.titles.flat()).toEqual([broken.title, "a is too hot", broken.recoveryTitle]);
});

it("does not report a cluster's problem that a planned shutdown explains", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").downtime = "shutdown";
  mesh.pi("a").clusterChecks = [{ ...broken, causedBy: [mesh.pi("a").id] }];
  await mesh.minutes(20);
  expect(mesh.receiver.titles).toEqual([]);
});

it("ends the alert of a node that was removed from its cluster while it was off", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").clusterChecks = [broken];
  await mesh.minutes(7);
  mesh.crash("a");
  mesh.pi("a").clusterChecks = undefined;
  await mesh.start("a");
  await mesh.minutes(20);
  expect(mesh.receiver.titles.flat()).toEqual([broken.title, "a has left its cluster"]);
});
