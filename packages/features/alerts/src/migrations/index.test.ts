import { canonicalJson } from "@pi-controller/document";
import { MemoryDisk, MemoryEdits, memoryState } from "@pi-controller/feature/testing";
import { silentLogger } from "@pi-controller/runtime";
import { expect, it } from "vitest";
import { manifest } from "../manifest.ts";
import { emptyJournal } from "../queue/journal.ts";
import { queueFormat } from "../state-files.ts";
import { migrate } from "./index.ts";

const ID = "01JAAAAAAAAAAAAAAAAAAAAAAA";

async function migrated(files: Record<string, object>): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  for (const [name, content] of Object.entries(files)) disk.texts.set(name, JSON.stringify(content));
  await migrate({
    logger: silentLogger,
    ownEdits: new MemoryEdits(),
    paths: {},
    state: memoryState(manifest, disk),
  });
  return disk;
}

async function migratedQueue(state: object) {
  const file = memoryState(manifest, await migrated({ "alert-queue": { state } })).open("queue", queueFormat);
  await file.load();
  return file.get("state");
}

it("creates no file on a node without channels", async () => {
  expect((await migrated({})).texts.size).toBe(0);
});

it("keeps a webhook's secret from the field of 0.3.0", async () => {
  const secret = {
    salt: "5a17",
    destination: { kind: "webhook", url: "https://example.org", format: "slack" },
  };
  const disk = await migrated({ "alert-channels": { chat: { record: {}, webhookSecret: secret } } });
  expect(Object.values(JSON.parse(disk.texts.get("alert-channels") ?? ""))).toEqual([
    { text: canonicalJson(secret) },
  ]);
});

it("files a channel's queue under its name", async () => {
  const disk = await migrated({
    "alert-channels": { phone: { record: { id: ID, name: "phone" } } },
    "alert-queue": { state: { journals: { [ID]: emptyJournal }, reported: { [ID]: [] }, departures: {} } },
  });
  expect(JSON.parse(disk.texts.get("alert-queue") ?? "").state).toMatchObject({
    journals: { phone: emptyJournal },
    reported: { phone: [] },
  });
});

it("describes the open problems in a queue of ca314f6b by their keys", async () => {
  const journals = { [ID]: { ...emptyJournal, refused: undefined } };
  const reported = { [ID]: ["app backup notes"] };
  expect(await migratedQueue({ journals, reported, departures: {} })).toEqual({
    journals: { [ID]: emptyJournal },
    reported,
    descriptions: { "app backup notes": { title: 'the problem "app backup notes"', topic: "backups" } },
    departures: {},
    alarms: [],
  });
});

it("keeps the descriptions and alarms in a queue of 0.4.0", async () => {
  const state = {
    journals: {},
    reported: { [ID]: ["disk"] },
    descriptions: { disk: { title: "The disk is full", topic: "disks" } },
    departures: {},
    alarms: [{ key: "rule hot", id: "1", severity: "warning", title: "Hot", text: "", raisedMs: 5 }],
  };
  expect(await migratedQueue(state)).toEqual(state);
});
