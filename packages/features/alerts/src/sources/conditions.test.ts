import { finding, type Problem } from "@pi-controller/feature/problems";
import { expect, it } from "vitest";
import { channelProblems } from "../channel-problems.ts";
import { meshWithChannel, problem, SECRET_URL } from "../testing/alerts.fixture.ts";

const heat = (isHot: boolean | undefined) => [finding(isHot, problem("Too hot"), "Cooled down")];

it("reports a lasting problem once, despite flapping and restarts", async () => {
  const mesh = await meshWithChannel("abcd");
  const node = mesh.pi("d");
  for (const minutes of [0.5, 3, 3, 3]) {
    node.findings = heat(true);
    await mesh.minutes(minutes);
    if (minutes < 1) expect(mesh.receiver.titles).toEqual([]);
    node.findings = heat(false);
    mesh.crash(node.name);
    await mesh.start(node.name);
    await mesh.minutes(2);
  }
  await mesh.minutes(5);
  expect(mesh.receiver.titles).toEqual([["Too hot"], ["Cooled down"]]);
});

it("keeps an alert open while its problem is undecided, even on a full disk", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").disk.beforeWrite = () => Promise.reject(new Error("ENOSPC"));
  for (const isHot of [true, undefined, true, false]) {
    mesh.pi("a").findings = heat(isHot);
    await mesh.minutes(10);
  }
  expect(mesh.receiver.titles).toEqual([["Too hot"], ["Cooled down"]]);
});

it("ends the alert of something that was deleted while its node restarted", async () => {
  const mesh = await meshWithChannel("a", { delaySeconds: 0 });
  mesh.pi("a").findings = [problem("app wiki", { title: "The wiki keeps crashing" })];
  await mesh.minutes(1);
  mesh.pi("a").findings = [];
  await mesh.restart("a");
  await mesh.minutes(2);
  expect(mesh.receiver.titles).toHaveLength(1);
  await mesh.minutes(10);
  expect(mesh.receiver.titles.flat()).toEqual(["The wiki keeps crashing", "Ended: The wiki keeps crashing"]);
});

it("ends the alerts of a node that is removed from the mesh", async () => {
  const mesh = await meshWithChannel("abcd");
  mesh.crash("c");
  await mesh.minutes(5);
  for (const name of "cd") await mesh.remove(name);
  await mesh.minutes(5);
  expect(mesh.receiver.titles.flat()).toEqual(["c is down", "c is no longer in the mesh"]);
});

it("waits for a problem's grace period, but not at all for a confirmed problem", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").findings = [
    problem("slow", { alert: { topic: "nodes", graceMs: 300_000 } }),
    problem("trip", { alert: { topic: "stops", isImmediate: true } }),
    problem("advice", { alert: undefined }),
  ];
  for (const minutes of [0.5, 4]) {
    await mesh.minutes(minutes);
    expect(mesh.receiver.titles).toEqual([["trip"]]);
  }
  await mesh.minutes(2);
  expect(mesh.receiver.titles).toEqual([["trip"], ["slow"]]);
});

it("sends one alert for a problem that every node sees", async () => {
  const mesh = await meshWithChannel("abcd");
  for (const findings of [[problem("Overdue", { isMeshWide: true })], []]) {
    for (const node of mesh.running()) node.findings = findings;
    await mesh.minutes(10);
  }
  expect(mesh.receiver.titles).toEqual([["Overdue"], ["Ended: Overdue"]]);
});

it("neither repeats nor forgets a mesh-wide alert when its sender dies", async () => {
  const mesh = await meshWithChannel("abc", { topics: ["backups"] });
  const overdue = problem("Overdue", { isMeshWide: true, alert: { topic: "backups" } });
  for (const node of mesh.running()) node.findings = [overdue];
  await mesh.minutes(5);
  mesh.crash((await mesh.holder(0)).name);
  await mesh.minutes(5);
  for (const node of mesh.running()) node.findings = [];
  await mesh.minutes(10);
  expect(mesh.receiver.titles).toEqual([["Overdue"], ["Ended: Overdue"]]);
});

function effectsOf(severity: Problem["severity"]) {
  const effects = ["frost", "pump", "fan"].map((key) => problem(key, { causes: ["node x"] }));
  return [problem("node x", { severity, alert: undefined }), ...effects];
}

it("sends one alert for the problems that have one cause", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").findings = effectsOf("critical");
  await mesh.minutes(10);
  expect(mesh.receiver.received).toMatchObject([
    { alerts: [{ title: "frost", text: "Fix it.\nAlso: pump\nAlso: fan" }] },
  ]);
});

it("reports a later problem with a cause that has had its alert", async () => {
  const mesh = await meshWithChannel("a");
  for (const count of [2, 3]) {
    mesh.pi("a").findings = effectsOf("critical").slice(0, count);
    await mesh.minutes(5);
  }
  expect(mesh.receiver.titles).toEqual([["frost"], ["pump"]]);
});

it("does not report the effects of a planned shutdown", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").findings = effectsOf("info");
  await mesh.minutes(10);
  expect(mesh.receiver.titles).toEqual([]);
});

it("lists an alert once even if channels report it after different delays", async () => {
  const mesh = await meshWithChannel("a");
  await mesh.create("a", { name: "tablet", kind: "ntfy", url: SECRET_URL, delaySeconds: 10 });
  for (const isHot of [true, false, true]) {
    mesh.pi("a").findings = heat(isHot);
    await mesh.minutes(6);
  }
  expect(await mesh.pi("a").alerting.views.alerts()).toMatchObject(
    ["Too hot", "Cooled down", "Too hot"].map((title) => ({ title, delivered: ["phone", "tablet"] })),
  );
});

it("lists a channel as a problem until it delivers again", async () => {
  const mesh = await meshWithChannel("a");
  mesh.pi("a").findings = heat(true);
  const listed = [];
  for (const isUp of [false, true]) {
    mesh.receiver.isUp = isUp;
    await mesh.minutes(10);
    listed.push(channelProblems(mesh.pi("a").alerting.views.health()).map(({ title }) => title));
  }
  expect(listed).toEqual([["The alert channel phone is failing"], []]);
});

it("sends new alerts while its queue is unreadable, and the saved ones afterwards", async () => {
  const mesh = await meshWithChannel("a");
  const pi = mesh.pi("a");
  mesh.receiver.isUp = false;
  await mesh.run(pi.alerting.send({ severity: "warning", title: "Saved", text: "" }));
  pi.disk.unreadable.add("alert-queue");
  await mesh.restart("a");
  mesh.receiver.isUp = true;
  pi.findings = heat(true);
  await mesh.minutes(3);
  pi.disk.unreadable.clear();
  await mesh.minutes(3);
  expect(mesh.receiver.titles).toEqual([["Too hot"], ["Saved"]]);
});
