import { describe, expect, it } from "vitest";
import type { StoredChannel } from "./channels/channel-store.ts";
import type { Destination } from "./channels/destination.ts";
import type { Severity } from "./contract/index.ts";
import { Budget, dailyQuota } from "./queue/budget.ts";
import { emptyJournal } from "./queue/journal.ts";
import { newAlert } from "./sources/new-alert.ts";
import { meshWithChannel } from "./testing/alerts.fixture.ts";

type Mesh = Awaited<ReturnType<typeof meshWithChannel>>;

/** The fixture's receiver stands in for every host. */
const HOSTED = { url: "https://ntfy.sh/a-topic", topics: ["rules" as const] };
const DAY_MS = 24 * 3_600_000;

/** A rule sends two alerts a minute. */
async function chatter(mesh: Mesh, minutes: number, severity: Severity = "info", at = "a"): Promise<void> {
  for (let count = 0; count < minutes * 2; count++) {
    await mesh.pi(at).alerting.send({ severity, title: "Motion", text: "" }, { isPrompt: true });
    await mesh.minutes(0.5);
  }
}

/** @returns how many messages the receiver gets during `work` */
async function messagesDuring(mesh: Mesh, work: () => Promise<void>): Promise<number> {
  const before = mesh.receiver.received.length;
  await work();
  return mesh.receiver.received.length - before;
}

async function expectSmokeAlarmAtOnce(mesh: Mesh): Promise<void> {
  await mesh.pi("a").alerting.send({ severity: "critical", title: "Smoke", text: "" });
  await mesh.clock.advance(1_000);
  expect(mesh.receiver.titles.at(-1)).toEqual(["Smoke"]);
}

describe("a channel on ntfy.sh", () => {
  it.each([
    ["info", 120],
    ["critical", 150],
  ] as const)(
    "gathers a chatty rule's %s alerts, and still sends another alarm at once",
    async (severity, limit) => {
      const mesh = await meshWithChannel("a", HOSTED);
      await chatter(mesh, 90, severity);
      expect(await messagesDuring(mesh, () => chatter(mesh, 60, severity))).toBe(2);
      expect(mesh.receiver.received.length).toBeLessThanOrEqual(limit + 6);
      expect(mesh.receiver.received.at(-1)?.title).toMatch(/^Motion, \d\d times$/);
      await expectSmokeAlarmAtOnce(mesh);
    },
  );

  it("delivers a warning with the next gathered message, however many repeats wait before it", async () => {
    const mesh = await meshWithChannel("a", HOSTED);
    await chatter(mesh, 65);
    for (const title of [...Array<string>(300).fill("Motion"), "Frost"])
      await mesh.pi("a").alerting.send({ severity: "warning", title, text: "" });
    await mesh.minutes(31);
    expect(mesh.receiver.titles.at(-1)).toContain("Frost");
    expect(await mesh.view("a")).toMatchObject({ state: "ok", waiting: 0 });
  });

  it("remembers how much of its daily quota is used after a restart or a failover", async () => {
    const mesh = await meshWithChannel("ab", HOSTED);
    await chatter(mesh, 65);
    const [first, second] = [await mesh.holder(0), await mesh.holder(1)];
    for (const name of "ab") mesh.crash(name);
    await mesh.start(second.name);
    expect(await messagesDuring(mesh, () => chatter(mesh, 30, "info", second.name))).toBe(1);
    await mesh.start(first.name);
    expect(await messagesDuring(mesh, () => chatter(mesh, 15))).toBeLessThanOrEqual(1);
  });

  it("stops holding alerts back a day after its quota ran low", async () => {
    const mesh = await meshWithChannel("a", HOSTED);
    await chatter(mesh, 65);
    mesh.setTime(mesh.clock.now() + DAY_MS);
    await mesh.minutes(1);
    expect(await messagesDuring(mesh, () => chatter(mesh, 2))).toBe(4);
  });

  it("splits the daily quota with the mesh's other channels on ntfy.sh", async () => {
    const mesh = await meshWithChannel("a", HOSTED);
    await mesh.create("a", { ...HOSTED, name: "tablet", kind: "ntfy", url: "https://ntfy.sh/other" });
    expect(await messagesDuring(mesh, () => chatter(mesh, 50))).toBe(122);
  });
});

it("a channel on a self-hosted ntfy server holds no alerts back", async () => {
  const mesh = await meshWithChannel("a");
  expect(await messagesDuring(mesh, () => chatter(mesh, 70))).toBe(140);
});

it("a channel stays within its quota in any 24 hours, even if every critical alert is new", () => {
  const fields = { id: "a", topic: "rules", severity: "critical", title: "Smoke", text: "" } as const;
  const alert = newAlert({ ...fields, node: "a" }, 0);
  let journal = emptyJournal;
  const times: number[] = [];
  for (let nowMs = 0; nowMs < 3 * DAY_MS; nowMs += 120_000) {
    const budget = new Budget(journal, 250, nowMs);
    if (!budget.isGatheringDue && !budget.hasRoomFor(alert)) continue;
    journal = budget.spend(journal, { isGathered: budget.isGatheringDue });
    times.push(nowMs);
  }
  const perDay = times.map((start) => times.filter((each) => each >= start && each < start + DAY_MS).length);
  expect(Math.max(...perDay)).toBe(243);
});

describe("the daily quota", () => {
  const ntfy: Destination = { kind: "ntfy", url: "https://ntfy.sh/a" };
  const mail = { kind: "email", port: 587, security: "starttls", from: "pi@example.org" } as const;
  const to = ["ada@example.org", "bea@example.org"];
  const held = (destination: Destination) =>
    ({ record: { kind: destination.kind }, destination }) as StoredChannel;

  it.each<[string, Destination, number]>([
    [
      "Pushover",
      { kind: "webhook", format: "pushover", url: "https://api.pushover.net/1/messages.json" },
      320,
    ],
    ["Gmail, for two recipients", { ...mail, host: "SMTP.gmail.com", to }, 250],
    ["a relay", { ...mail, host: "nas.local", to }, Infinity],
    ["a webhook", { kind: "webhook", url: "https://example.org/hook" }, Infinity],
  ])("fits %s", (_, destination, quota) => {
    expect(dailyQuota(destination, [held(destination), held(ntfy)])).toBe(quota);
  });

  it("leaves a share for a channel whose server this node does not know", () => {
    const unknown = { record: { kind: "ntfy" } } as StoredChannel;
    const selfHosted = held({ kind: "ntfy", url: "https://ntfy.example.org/a" });
    expect(dailyQuota(ntfy, [held(ntfy), selfHosted, unknown])).toBe(125);
  });
});
