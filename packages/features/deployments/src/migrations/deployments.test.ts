import { hash } from "node:crypto";
import { withResources } from "@pi-controller/feature/resources";
import { expect, it } from "vitest";
import { sampleRequest } from "../planning/facts.fixture.ts";
import { admin, app, planOf, startNode, users } from "../registry/registry.fixture.ts";

interface OldEntry {
  readonly number: number;
  readonly id: string;
  readonly ancestors?: Record<number, string>;
  readonly isDeletion?: true;
  /** Replaces the signed text. */
  readonly alter?: (text: string) => string;
}

/** Starts a node on the records that 0.4.0 has written for `hello`. */
async function upgraded(entries: readonly OldEntry[]) {
  const old = await startNode();
  const request = sampleRequest({ name: "hello" });
  for (const { alter = (text: string) => text, ancestors, id, isDeletion, number } of entries) {
    const name = isDeletion ? "deployment-deletions" : "deployment-revisions";
    const content = isDeletion
      ? { kind: "deletion", deletesObjects: true }
      : { kind: "revision", request, plan: planOf(request) };
    const text = JSON.stringify({
      name: "hello",
      number,
      id,
      createdBy: "ada",
      createdAtMs: number,
      ...content,
    });
    const record = { text: alter(text), signature: `ada/${hash("sha256", `${name}\n${text}`)}`, ancestors };
    await old.collection({ name }).put(isDeletion ? "hello" : `hello/${number}/${id}`, record);
  }
  return startNode(old.collections, 100);
}

function idsAt({ store }: Awaited<ReturnType<typeof startNode>>) {
  const { deletion, overruled = [], revisions = [] } = store.get("hello") ?? {};
  return {
    deletion: deletion?.id,
    revisions: revisions.map(({ id }) => id),
    overruled: overruled.map(({ id }) => id),
  };
}

users.setRights("ada", () => true);

const RECREATED: readonly OldEntry[] = [
  { number: 2, id: "b", isDeletion: true },
  { number: 3, id: "c" },
  { number: 4, id: "d", ancestors: { 2: "b", 3: "c" } },
];
/** One side of a split has deleted the app, while the other has made two revisions. */
const SPLIT: readonly OldEntry[] = [
  { number: 1, id: "a" },
  { number: 2, id: "b", ancestors: { 1: "a" } },
  { number: 2, id: "x", ancestors: { 1: "a" }, isDeletion: true },
  { number: 3, id: "c", ancestors: { 1: "a", 2: "b" } },
];

it("reads the revisions and the deletion of 0.4.0", async () => {
  expect(idsAt(await upgraded(RECREATED))).toEqual({ deletion: "b", revisions: ["c", "d"], overruled: [] });
});

it("passes the history of 0.4.0 on to a node that joins after the next revision", async () => {
  const node = await upgraded(RECREATED);
  await node.apply(app(5), { force: true });
  expect(node.collection({ name: "deployment-revisions" }).all()).toEqual([]);
  expect(idsAt(await startNode(node.collections))).toEqual({
    deletion: "b",
    revisions: ["c", "d", "0101"],
    overruled: [],
  });
});

it("keeps an overruled deletion of 0.4.0 overruled", async () => {
  expect(idsAt(await upgraded(SPLIT))).toEqual({ revisions: ["a", "b", "c"], overruled: ["x"] });
});

it("does not apply an overruled deletion of 0.4.0 when its conflict is discarded", async () => {
  const node = await upgraded(SPLIT);
  await (await withResources([node.records], {}).conflicts?.())?.[0]?.discard(admin);
  await node.context.clock.advance(1);
  expect(idsAt(node)).toEqual({ revisions: ["a", "b", "c"], overruled: [] });
});

it("passes the history of 0.4.0 on to a node that joins after a conflict was discarded", async () => {
  const node = await upgraded(SPLIT);
  await (await withResources([node.records], {}).conflicts?.())?.[0]?.discard(admin);
  expect(idsAt(await startNode(node.collections))).toEqual({ revisions: ["a", "b", "c"], overruled: [] });
});

it("ignores a record of 0.4.0 that a member has altered", async () => {
  const alter = (text: string) => text.replace('"ada"', '"eve"');
  const node = await upgraded([
    { number: 1, id: "a" },
    { number: 2, id: "b", isDeletion: true, alter },
  ]);
  expect(idsAt(node)).toEqual({ revisions: ["a"], overruled: [] });
});
