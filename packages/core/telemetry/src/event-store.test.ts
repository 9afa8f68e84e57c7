import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished } from "vitest";
import { EventStore } from "./event-store.ts";

it("migrates a log without stamps that has reached its size limit", async () => {
  const folder = mkdtempSync(join(tmpdir(), "pi-controller-events-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, "events.sqlite");
  const released = new DatabaseSync(path);
  released.exec(`
    CREATE TABLE log (id TEXT NOT NULL) STRICT;
    CREATE TABLE events (sequence INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT NOT NULL) STRICT;
    INSERT INTO log (id) VALUES ('released');
    INSERT INTO events (body) VALUES ('{}');
    PRAGMA user_version = 1;
  `);
  released.close();
  const store = EventStore.open({ path, name: "event log" }, statSync(path).size, "new");
  const found = [store.logId, store.oldest()];
  await store.close();
  expect(found).toEqual(["released", 1]);
});
