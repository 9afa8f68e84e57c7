import { FULL_MESH_SIZE } from "@pi-controller/mesh";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, test } from "vitest";
import * as Y from "yjs";
import { encodeWrites } from "../content/draft.ts";
import { inspectUpdate } from "../content/inspect-update.ts";
import { SharedDocument } from "../content/shared-document.ts";
import { StaggeredBroadcasts } from "./staggered-broadcasts.ts";

function setUp() {
  const clock = new VirtualClock();
  const sent: { header: object; update: Uint8Array }[] = [];
  const broadcasts = new StaggeredBroadcasts({ clock, random: { next: () => 0.5 } }, (header, update) => {
    sent.push({ header, update });
  });
  const document = new SharedDocument();
  const write = (guid: string, text: string) => {
    const update = encodeWrites(document, 1, [{ collection: "things", id: "a", record: text }]);
    document.apply(update);
    broadcasts.send({ kind: "node", guid }, update);
    return update;
  };
  return { broadcasts, clock, sent, write };
}

test("never holds an update in a small mesh", () => {
  const { broadcasts, sent, write } = setUp();
  broadcasts.hold(FULL_MESH_SIZE);
  write("first", "1");
  expect(sent).toHaveLength(1);
});

test("never holds an update of the mesh document", () => {
  const { broadcasts, sent } = setUp();
  broadcasts.hold(100);
  broadcasts.send({ kind: "mesh", epoch: "0123456789abcdef" }, new Uint8Array());
  expect(sent).toHaveLength(1);
});

test("sends the held updates as one that other peers accept", async () => {
  const { broadcasts, clock, sent, write } = setUp();
  broadcasts.hold(100);
  write("first", "1");
  await clock.advance(24_000);
  broadcasts.hold(100);
  write("first", "2");
  expect(sent).toEqual([]);

  await clock.advance(1_000);
  expect(sent).toHaveLength(1);
  const update = sent[0]?.update ?? new Uint8Array();
  const context = { document: new SharedDocument(), staged: new Map(), isAuthor: () => true };
  expect(inspectUpdate(update, context).verdict).toBe("fit");
  const copy = new Y.Doc();
  Y.applyUpdate(copy, update);
  expect(copy.getMap("things").get("a")).toBe("2");
});

test("sends only the latest generation", async () => {
  const { broadcasts, clock, sent, write } = setUp();
  broadcasts.hold(100);
  write("first", "1");
  const update = write("second", "2");
  await clock.advance(25_000);
  expect(sent).toEqual([{ header: { kind: "node", guid: "second" }, update }]);
});

test("sends at once again after the wait", async () => {
  const { broadcasts, clock, sent, write } = setUp();
  broadcasts.hold(100);
  await clock.advance(25_000);
  write("first", "1");
  expect(sent).toHaveLength(1);
});
