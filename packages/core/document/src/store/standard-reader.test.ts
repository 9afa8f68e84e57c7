import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import * as Y from "yjs";
import { levelStore } from "./level-store.ts";
import { STORAGE_LOG } from "./store.ts";

/** `require` loads y-leveldb's CommonJS build, which our patch leaves as it was published. */
const READER = `
  const { LeveldbPersistence } = require("y-leveldb");
  const Y = require("yjs");
  async function read(persistence) {
    const documents = {};
    for (const name of await persistence.getAllDocNames()) {
      const clocks = Y.decodeStateVector(await persistence.getStateVector(name));
      const records = (await persistence.getYDoc(name)).getMap("things").toJSON();
      documents[name] = { records, clocks: [...clocks.values()] };
    }
    return { isPatched: "storeUpdates" in persistence, documents };
  }
  read(new LeveldbPersistence(process.argv[1])).then((found) => console.log(JSON.stringify(found)));
`;

function set(doc: Y.Doc, id: string, record: string): Uint8Array {
  const before = Y.encodeStateVector(doc);
  doc.getMap("things").set(id, record);
  return Y.encodeStateAsUpdate(doc, before);
}

test("y-leveldb as published reads the documents of a store", async () => {
  const directory = await mkdtemp(join(tmpdir(), "store-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [appended, replaced, dropped] = [new Y.Doc(), new Y.Doc(), new Y.Doc()];
  const store = levelStore({ directory });
  await store.open();
  await store.write([
    { kind: "replace", log: STORAGE_LOG, entry: Buffer.from("{}") },
    { kind: "append", log: "appended", entry: set(appended, "a", "1") },
    { kind: "append", log: "appended", entry: set(appended, "b", "2") },
    { kind: "append", log: "replaced", entry: set(replaced, "a", "1") },
    { kind: "append", log: "dropped", entry: set(dropped, "a", "1") },
  ]);
  set(replaced, "a", "2");
  await store.write([
    { kind: "append", log: "appended", entry: set(appended, "a", "3") },
    { kind: "replace", log: "replaced", entry: Y.encodeStateAsUpdate(replaced) },
    { kind: "append", log: "replaced", entry: set(replaced, "b", "3") },
    { kind: "drop", log: "dropped" },
  ]);
  await store.close();
  const args = ["--input-type=commonjs", "--eval", READER, join(directory, "level")];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname });
  expect(stderr).toBe("");
  expect(JSON.parse(stdout)).toEqual({
    isPatched: false,
    documents: {
      appended: { records: { a: "3", b: "2" }, clocks: [3] },
      replaced: { records: { a: "2", b: "3" }, clocks: [3] },
    },
  });
});
