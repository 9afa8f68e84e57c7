// The earlier revisions of a deployment, to which a cluster may roll back.
import { withResources } from "@pi-controller/feature/resources";
import { describe, expect, it, onTestFinished } from "vitest";
import { fallbackOf } from "../rollout/revision-facts.ts";
import { admin, app, startNode, users } from "./registry.fixture.ts";

type Node = Awaited<ReturnType<typeof startNode>>;

const home = (version: number, more = "") => app(version, `clusters: [home]\n${more}`);
const numbersAt = ({ store }: Node) => store.get("hello")?.revisions.map(({ number }) => number);
const fallbackAt = ({ store }: Node) => fallbackOf(store.get("hello") ?? expect.unreachable())?.number;
const publishedAt = (node: Node) =>
  node.collection<{ digest: string; record?: object }>({ name: "earlier-deployment-edits" });
const settle = (...nodes: Node[]) => Promise.all(nodes.map(({ context }) => context.clock.advance(1)));

async function toReviewAt({ records }: Node) {
  const listed = (await withResources([records], {}).signedRecords?.[0]?.list()) ?? [];
  return listed.filter(({ isObsolete, problem }) => problem !== undefined && isObsolete !== true);
}

/** Applies a revision, and reports that it has passed. @param author by default an admin */
async function rollOut(node: Node, version: number, { author = admin, more = "" } = {}): Promise<void> {
  await node.apply(home(version, more), {}, author);
  const revision = node.store.get("hello")?.revisions.at(-1);
  node.reports[0] = { cluster: "home", isReachable: true, status: { revision, hasPassed: true } as never };
}

function otto() {
  onTestFinished(() => users.setProblem("otto", undefined));
  return users.signer("otto");
}

it("gives a new node every kept revision of a deployment, however large they are together", async () => {
  const node = await startNode();
  const more = `env: ${JSON.stringify({ A: "x".repeat(12_000), B: "x".repeat(12_000), C: "x".repeat(12_000) })}`;
  for (const version of [1, 2, 3]) await rollOut(node, version, { more });
  const late = await startNode(node.collections, 100);
  expect([numbersAt(late), fallbackAt(late)]).toEqual([[1, 2, 3], 2]);
});

it("removes revisions from the mesh document once they are no longer kept", async () => {
  const node = await startNode();
  for (let version = 1; version <= 7; version++) await rollOut(node, version);
  expect(publishedAt(node).all()).toHaveLength(4);
  await node.deployments.delete({ id: "hello", deleteObjects: false }, admin);
  expect(publishedAt(node).all()).toEqual([]);
});

it("writes back an earlier revision that is missing from the mesh document", async () => {
  const node = await startNode();
  for (const version of [1, 2]) await rollOut(node, version);
  await publishedAt(node).delete(`hello/${publishedAt(node).all()[0]?.digest}`);
  await settle(node);
  expect(fallbackAt(await startNode(node.collections, 100))).toBe(1);
});

it.each(["keptWith", "signature"])(
  "writes back an earlier revision whose %s a member has spoiled",
  async (field) => {
    const node = await startNode();
    for (const version of [1, 2]) await rollOut(node, version);
    const published = publishedAt(node).all()[0] ?? expect.unreachable();
    const { digest, record } = published;
    const spoiled = field === "keptWith" ? { keptWith: "x" } : { record: { ...record, signature: "x" } };
    await publishedAt(node).put(`hello/${digest}`, { ...published, ...spoiled });
    await settle(node);
    const late = await startNode(node.collections, 100);
    expect([fallbackAt(late), await toReviewAt(late)]).toEqual([1, []]);
  },
);

it("does not take another revision for the one that a record names", async () => {
  const [node, other] = [await startNode(), await startNode()];
  for (const version of [1, 2]) await rollOut(node, version);
  for (const version of [8, 9]) await rollOut(other, version);
  await node.store.stop();
  const digest = publishedAt(node).all()[0]?.digest ?? "";
  await publishedAt(node).put(`hello/${digest}`, { ...publishedAt(other).all()[0], digest });
  expect(numbersAt(await startNode(node.collections, 100))).toEqual([2]);
});

describe("after a theft", () => {
  /** The thief has made revision 2, and an admin has replaced it without knowing that. */
  async function afterTheft() {
    const node = await startNode();
    await rollOut(node, 1);
    await rollOut(node, 2, { author: otto() });
    await node.apply(home(3));
    expect(fallbackAt(node)).toBe(2);
    users.removeAsStolen("otto");
    await settle(node);
    return node;
  }

  it("neither a rollback nor an undo installs the thief's earlier revision", async () => {
    const node = await afterTheft();
    for (const each of [node, await startNode(node.collections, 100)]) {
      expect(fallbackAt(each)).toBeUndefined();
      expect(await each.deployments.undo({ id: "hello", dryRun: true }, admin)).toMatchObject({
        restores: 1,
      });
    }
  });

  it("an earlier revision of the thief counts again on all nodes once a user has kept it", async () => {
    const node = await afterTheft();
    const listed = await toReviewAt(node);
    expect(listed).toMatchObject([{ description: "App hello (revision 2)", isInEffect: false }]);
    await expect(listed[0]?.keep(users.signer("otto"))).rejects.toMatchObject({ code: "PERMISSION_DENIED" });
    await listed[0]?.keep(admin);
    await settle(node);
    for (const each of [node, await startNode(node.collections, 100)])
      expect([fallbackAt(each), await toReviewAt(each)]).toEqual([2, []]);
  });

  it("deleting a thief's earlier revision of an app ends its review, and keeps the app", async () => {
    const node = await afterTheft();
    await (await toReviewAt(node))[0]?.remove?.(admin);
    await settle(node);
    expect([numbersAt(node), await toReviewAt(node)]).toEqual([[1, 3], []]);
  });

  it("keeping the thief's latest revision does not keep their earlier ones", async () => {
    const node = await startNode();
    for (const version of [1, 2]) await rollOut(node, version, { author: otto() });
    users.removeAsStolen("otto");
    const [latest, earlier] = await toReviewAt(node);
    // That would sign the latest revision unseen.
    await expect(earlier?.remove?.(admin)).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    await latest?.keep(admin);
    await settle(node);
    expect(numbersAt(node)).toEqual([2]);
    expect(await toReviewAt(node)).toMatchObject([{ description: "App hello (revision 1)" }]);
  });

  it("a revision that replaces the thief's falls back to the one before that", async () => {
    const node = await startNode();
    await rollOut(node, 1);
    await rollOut(node, 2, { author: otto() });
    users.removeAsStolen("otto");
    await node.apply(home(3));
    expect([numbersAt(node), fallbackAt(node), await toReviewAt(node)]).toEqual([[1, 3], 1, []]);
  });

  it("a cluster that was away does not carry out the thief's earlier deletion", async () => {
    const node = await startNode();
    await node.apply(home(1));
    await node.deployments.delete({ id: "hello", deleteObjects: true }, otto());
    await node.apply(home(3));
    users.removeAsStolen("otto");
    expect((await startNode(node.collections, 100)).store.get("hello")?.deletion).toBeUndefined();
  });
});

it("keeps the earlier revisions of a user who has simply left", async () => {
  const node = await startNode();
  await rollOut(node, 1, { author: users.signer("lena") });
  await node.apply(home(2));
  // A withdrawal of access preserves the signatures that are listed.
  const listed = await withResources([node.records], {}).signedRecords?.[0]?.list();
  expect(listed?.filter(({ signature }) => signature.startsWith("lena/"))).toHaveLength(1);
  users.removeUser("lena");
  expect(fallbackAt(await startNode(node.collections, 100))).toBe(1);
});
