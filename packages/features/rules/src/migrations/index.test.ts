import { MemoryDisk, memoryState } from "@pi-controller/feature/testing";
import { silentLogger } from "@pi-controller/runtime";
import { describe, expect, it } from "vitest";
import { appliedFormat } from "../change.ts";
import { manifest } from "../manifest.ts";
import { storedRule } from "../testing/state-samples.ts";
import { migrateRules } from "./index.ts";

const thermostat = storedRule("warm", { thermostat: { sensor: "air", output: "heater", target: 20 } });
const tooHot = { while: { device: "air", above: 40 }, block: ["heater"] };

async function migrateOn(disk: MemoryDisk): Promise<void> {
  await migrateRules({ logger: silentLogger, paths: {}, state: memoryState(manifest, disk) });
}

function migrated(...rules: object[]): Promise<unknown> {
  return migratedOn(new MemoryDisk(), rules);
}

async function migratedOn(disk: MemoryDisk, rules: object[]): Promise<unknown> {
  disk.texts.set("rules.json", JSON.stringify({ rules }));
  await migrateOn(disk);
  return (JSON.parse(disk.texts.get("rules.json") ?? "") as { rules: unknown }).rules;
}

it("creates no file on a node without rules", async () => {
  const disk = new MemoryDisk();
  await migrateOn(disk);
  expect(disk.texts.size).toBe(0);
});

it("keeps the block, revision and snapshot of a rule of 0.4.0, and drops its checkpoint", async () => {
  const at = { wallMs: 9_000, bootId: "boot", uptimeMs: 500 };
  const snapshot = { data: { parts: [{ hasHeld: true }] }, clockOffsetMs: 20, at };
  const rule = { ...storedRule("too-hot", tooHot), isBlocking: true, snapshot };
  expect(await migrated({ ...rule, checkpoint: { parts: [{ hasHeld: true }] } })).toEqual([rule]);
});

it("turns a checkpoint of 0.3.0 into a snapshot", async () => {
  const pause = { next: 2, startedAtMs: 5_000, wasTimeKnown: true, devices: ["lamp"] };
  const checkpoint = { trigger: { phase: "fired" }, parts: [{ hasHeld: true, beganAtMs: 3_000 }], pause };
  const data = {
    triggers: [{ settled: { phase: "fired" } }],
    parts: [{ hasHeld: true, duration: { sinceMs: 3_000, forMs: 3_600_000 } }],
    progress: { next: 2, startedAtMs: 5_000, wasTimeKnown: true, paused: ["lamp"], isInterrupted: true },
    pendingOff: ["heater"],
  };
  const at = { wallMs: 3_000, bootId: "", uptimeMs: 3_000 };
  expect(await migrated({ ...thermostat, checkpoint, pendingOff: ["heater"] })).toEqual([
    { ...thermostat, snapshot: { data, clockOffsetMs: 0, at } },
  ]);
});

it("takes an alarm's reminders from its signed text", async () => {
  const alarm = storedRule("hot", { while: tooHot.while, alert: { title: "Hot" }, remindEverySeconds: 600 });
  expect(await migrated({ ...alarm, spec: { ...alarm.spec, remindEverySeconds: undefined } })).toEqual([
    alarm,
  ]);
});

it("gives a rule from before 0.2.0 the text that its signature covers", async () => {
  expect(await migrated({ ...thermostat, text: undefined })).toEqual([thermostat]);
});

it("keeps an entry that it cannot read", async () => {
  const unreadable = { ...thermostat, spec: { ...thermostat.spec, onlyIf: "sunset" } };
  expect(await migrated(unreadable, thermostat)).toEqual([unreadable, thermostat]);
});

it.each([
  ["keeps an enabled", true],
  ["drops a disabled", false],
])("%s block whose name was reused under 0.2.0", async (_claim, enabled) => {
  const block = storedRule("warm", { ...tooHot, enabled });
  expect(await migrated(block, thermostat)).toEqual([enabled ? block : thermostat]);
});

describe("a stored onStale: off", () => {
  const disarm = { while: { device: "card", is: "on" }, keep: [{ device: "armed", value: "off" as const }] };
  const plain = storedRule("disarm", disarm);
  const withOff = storedRule("disarm", { ...disarm, onStale: "off" });

  async function diskAfterSave(): Promise<MemoryDisk> {
    const disk = new MemoryDisk();
    const applied = memoryState(manifest, disk).open("appliedChanges", appliedFormat);
    await applied.load();
    await applied.replace(new Map([["disarm", { version: 1, digest: "first", result: "any" }]]));
    return disk;
  }

  it("is dropped from a rule that was last saved while it was the default", async () => {
    expect(await migrated(withOff)).toEqual([{ ...withOff, spec: plain.spec }]);
  });

  it("stays in a rule that 0.4.0 has saved", async () => {
    expect(await migratedOn(await diskAfterSave(), [withOff])).toEqual([withOff]);
  });

  it("is dropped if a node of 0.3.0 has added it to a later text", async () => {
    expect(await migratedOn(await diskAfterSave(), [{ ...plain, spec: withOff.spec }])).toEqual([plain]);
  });

  it("stays in a rule that a template has made", async () => {
    const instance = { ...withOff, template: "doors" };
    expect(await migrated(instance)).toEqual([instance]);
  });

  it("stays if the file that tells who has saved it is damaged", async () => {
    const disk = new MemoryDisk();
    disk.texts.set(manifest.stateFiles.appliedChanges.name, "{ damaged");
    expect(await migratedOn(disk, [withOff])).toEqual([withOff]);
  });
});
