import { createHash } from "node:crypto";
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, it } from "vitest";
import { checkDatastore } from "./check-datastore.ts";

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "check-datastore-"));
  path = join(folder, "data");
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const check = () => checkDatastore(path, AbortSignal.timeout(30_000));

it("counts the objects in a K3s database, and rejects an empty or damaged one", async () => {
  const database = new DatabaseSync(path);
  database.exec("CREATE TABLE kine (id INTEGER PRIMARY KEY, name TEXT, deleted INTEGER, value BLOB)");
  const insert = database.prepare("INSERT INTO kine (name, deleted, value) VALUES (?, ?, zeroblob(2000))");
  await expect(check()).rejects.toThrow("is empty");
  for (const name of ["pods/a", "pods/b", "pods/a"]) insert.run(`/registry/${name}`, 0);
  insert.run("/registry/pods/b", 1);
  insert.run("/bootstrap/1", 0);
  database.close();
  expect(await check()).toBe(1);
  truncateSync(path, 12_288);
  await expect(check()).rejects.toMatchObject({ code: "DATA_LOSS" });
});

it("verifies an etcd snapshot against its trailing checksum", async () => {
  const content = Buffer.alloc(1_024, "etcd");
  const sum = createHash("sha256").update(content).digest();
  writeFileSync(path, Buffer.concat([content, sum]));
  expect(await check()).toBeNull();
  writeFileSync(path, Buffer.concat([content, sum.toReversed()]));
  await expect(check()).rejects.toThrow("checksum does not match");
  writeFileSync(path, content);
  await expect(check()).rejects.toThrow("incomplete");
});
