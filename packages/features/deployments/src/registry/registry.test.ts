// Packages and deployments through their APIs, on a mesh document in memory.

import { hash } from "node:crypto";
import { MAIN, undo, withResources } from "@pi-controller/feature/resources";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { historyRows } from "../contract/deployments.ts";
import type { ClusterReport } from "../rollout/unit-status.ts";
import { RecordWatch } from "./record-watch.ts";
import { admin, app, startNode, users, userWith } from "./registry.fixture.ts";
import type { Revision } from "./revisions.ts";

type Node = Awaited<ReturnType<typeof startNode>>;

const HELLO_KEY = hash("sha256", JSON.stringify(["hello", MAIN]), "base64url").slice(0, 22);

const publishedAt = (node: Node) => node.collection<{ text: string }>({ name: "resources/deployments" });
const headsAt = ({ records }: Node) => records.log.headsOf({ id: "hello", part: MAIN });
const featureAt = ({ records }: Node) => withResources([records], {});

/** Writes an edit of `hello` as a member could. It keeps the signature of the present one. */
async function forge(node: Node, change: (text: string) => string): Promise<void> {
  const [record = { text: "" }] = publishedAt(node).all();
  await publishedAt(node).put(HELLO_KEY, { ...record, text: change(record.text) });
  await node.context.clock.advance(1);
}

const withNumber = (number: number) => (text: string) =>
  text.replace('"number":1,', `"number":${number},`).replace('"version":1,', '"version":2,');

describe("packages", () => {
  it("are created, replaced and deleted by version", async () => {
    const { packages, upload } = await startNode();
    const changes = [];
    for (const source of [app(10), app(9), app(9), app(9, "port: 81")])
      changes.push((await upload(source)).change);
    expect(changes).toEqual(["created", "created", "unchanged", "updated"]);
    expect(await packages.list()).toMatchObject([{ id: "hello", version: "10", versions: ["9", "10"] }]);
    await packages.delete({ id: "hello", version: "10" }, admin);
    expect(await packages.get({ id: "hello" })).toMatchObject({ version: "9", functions: [{ port: 81 }] });
    await packages.delete({ id: "hello" }, admin);
    await expect(packages.get({ id: "hello" })).rejects.toMatchObject({ code: "NOT_FOUND" });
  });

  it("require their dependencies, and reject cycles and deleting a dependency", async () => {
    const { packages, upload } = await startNode();
    const shop = "name: shop\nimage: shop\ndependencies: [hello]";
    await expect(upload(shop)).rejects.toThrow("not stored yet: hello");
    for (const source of [app(1), app(2), shop]) await upload(source);
    await expect(upload(app(3, "dependencies: [shop]"))).rejects.toThrow("has a circular dependency");
    await packages.delete({ id: "hello", version: "1" }, admin);
    await expect(packages.delete({ id: "hello", version: "2" }, admin)).rejects.toThrow(
      "depend on it: shop@latest",
    );
  });

  it("cannot be deleted while deployed, and replacing one leaves deployments unchanged", async () => {
    const { apply, deployments, packages, upload } = await startNode();
    await apply(app(1));
    await expect(packages.delete({ id: "hello" }, admin)).rejects.toThrow(
      "These apps use the package: hello",
    );
    expect((await upload(app(1, "port: 81"))).warnings).toEqual([expect.stringContaining("earlier content")]);
    expect(deployments.get("hello").functions).toMatchObject([{ port: 80 }]);
  });

  it("cannot be deleted by an undo while deployed", async () => {
    const { apply, versions } = await startNode();
    await apply(app(1));
    await expect(undo(versions, { name: "hello/1" }, admin)).rejects.toThrow("These apps use the package");
  });

  it("count toward the registry's limit", async () => {
    const { store, upload } = await startNode();
    vi.spyOn(store, "length").mockReturnValue(4 * 2 ** 20 - 3_000);
    const large = (version: number) => app(version, `env:\n  A: ${"x".repeat(1_500)}`);
    await upload(large(1));
    await expect(upload(large(2))).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  });

  it("are refused when the registry is full, but can still be deleted", async () => {
    const { packages, store, upload } = await startNode();
    await upload(app(1));
    vi.spyOn(store, "length").mockReturnValue(4 * 2 ** 20);
    await expect(upload(app(2))).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
    await packages.delete({ id: "hello" }, admin);
  });
});

describe("deployments", () => {
  it("get a new revision only on a change or when forced", async () => {
    const { apply, emit } = await startNode();
    const outcomes = [];
    for (const options of [{}, {}, { clusters: ["edge"] }, { clusters: ["edge"], force: true }])
      outcomes.push(...(await apply(app(1), options)).deployments);
    expect(outcomes.map(({ change, revision }) => `${change} ${revision}`)).toEqual([
      "created 1",
      "unchanged 1",
      "updated 2",
      "updated 3",
    ]);
    expect(emit.mock.lastCall).toMatchObject([expect.any(String), { data: { clusters: ["edge"] } }]);
  });

  it("store nothing on a dry run, an obstacle or a missing package right", async () => {
    const { apply, deployments, packages } = await startNode();
    const impossible = app(1, "availability: 100%");
    expect((await apply(impossible, { dryRun: true })).deployments[0]?.plan.obstacles).toHaveLength(1);
    await expect(apply(impossible)).rejects.toThrow("hello cannot be deployed. No node is always up.");
    await expect(apply(app(1), {}, userWith("create deployments"))).rejects.toThrow("Not allowed");
    expect([await packages.list(), deployments.list()]).toEqual([[], []]);
  });

  it("do not accidentally take over the name of another class", async () => {
    const { apply, upload } = await startNode();
    await apply(app(1));
    await upload("name: shop\nimage: shop");
    const source = "{key: Hello, package_name: shop}";
    await expect(apply(source)).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
    expect((await apply(source, { force: true })).deployments).toMatchObject([{ change: "updated" }]);
  });

  it("keep the last five revisions, and record an undo as a new one", async () => {
    const { apply, deployments } = await startNode();
    for (let version = 1; version <= 6; version++) await apply(app(version));
    await deployments.undo({ id: "Hello", dryRun: false }, admin);
    const history = deployments.history("hello").items;
    expect(history.map(({ number }) => number)).toEqual([7, 6, 5, 4, 3]);
    expect(history[0]).toMatchObject({ version: "5", restores: 5 });
    await expect(deployments.undo({ id: "hello", revision: 1, dryRun: false }, admin)).rejects.toThrow(
      "3, 4, 5",
    );
  });

  it("show the running revision and the failed ones in their history", async () => {
    const { apply, deployments, reports, store } = await startNode();
    for (const version of [1, 2, 3]) await apply(app(version));
    const [, second, third] = (store.get("hello")?.revisions ?? []) as [Revision, Revision, Revision];
    const health = { state: "Available", reason: "", message: "", store: null } as const;
    const status = { ...health, deployment: "hello", functions: [], revision: second, hasPassed: true };
    const failure = { revision: third, cluster: "home", message: "It crashed" };
    const states = () =>
      deployments.history("hello").items.map(({ runsIn, state }) => [state, ...runsIn].join(" "));
    reports[0] = { cluster: "home", isReachable: true, status: { ...status, failure } };
    expect(states()).toEqual(["failed", "running home", "replaced"]);
    await apply(app(4));
    reports[0] = { cluster: "home", isReachable: true, status: { ...status, failure: null } };
    expect(states()).toEqual(["waiting", "failed", "running home", "replaced"]);
  });

  it("export to a file that can be reapplied without changes", async () => {
    const { apply, deployments } = await startNode();
    for (const version of [1, 2]) await apply(app(version), { clusters: ["edge"] });
    expect(await apply((await deployments.export({ id: "hello" })).source)).toMatchObject({
      package: { change: "unchanged" },
      deployments: [{ change: "unchanged" }],
    });
    expect((await deployments.export({ id: "hello", revision: 1 })).source).toContain("hello:1");
  });

  it("keep the last working revision, however many unfinished ones follow", async () => {
    const { apply, deployments, reports, store } = await startNode();
    await apply(app(1, "clusters: [home]"));
    reports.push({ cluster: "home", isReachable: false, status: undefined });
    for (let version = 2; version <= 7; version++) await apply(app(version, "clusters: [home]"));
    expect(store.get("hello")?.revisions.at(-1)).toMatchObject({ number: 7, fallback: 1 });
    expect(await deployments.undo({ id: "hello", dryRun: false }, admin)).toMatchObject({ restores: 1 });
  });

  it("count toward the registry's limit", async () => {
    const { apply, store } = await startNode();
    await apply(app(1, `env:\n  A: ${"x".repeat(10_000)}`));
    expect(store.length()).toBeGreaterThan(10_000);
  });

  it("give a new node the last deletion, the running revision and the recent ones", async () => {
    const { apply, collections, deployments, reports, store } = await startNode();
    await apply(app(1));
    await deployments.delete({ id: "hello", deleteObjects: true }, admin);
    await apply(app(3));
    const status = { revision: store.get("hello")?.revisions[0], hasPassed: true, failure: null };
    reports.push({ cluster: "home", isReachable: true, status } as unknown as ClusterReport);
    for (let version = 4; version <= 9; version++) await apply(app(version));
    const { deletion, revisions = [] } = (await startNode(collections)).store.get("hello") ?? {};
    expect([deletion?.number, ...revisions.map(({ number }) => number)]).toEqual([2, 3, 5, 6, 7, 8, 9]);
  });

  it("can be deleted by a user who may not create them", async () => {
    const { apply, deployments } = await startNode();
    for (const version of [1, 2]) await apply(app(version));
    await deployments.delete({ id: "hello", deleteObjects: false }, userWith("delete deployments"));
    expect(deployments.list()).toEqual([]);
  });

  it("keep running their last readable revision when a newer release adds one", async () => {
    const { apply, context, deployments, records } = await startNode();
    await apply(app(1));
    await records.edit(
      "hello",
      (spec) => spec && { ...spec, entry: { ...spec.entry, number: 2, id: "newer", unknown: true } },
      admin,
    );
    await context.clock.advance(1);
    expect(deployments.get("hello").revision?.number).toBe(1);
    await expect(apply(app(2))).rejects.toThrow("cannot verify revision 2 of hello");
  });

  it("keep their objects and revision numbering after a deletion", async () => {
    const { apply, deployments, store } = await startNode();
    const remove = (deleteObjects: boolean) => deployments.delete({ id: "hello", deleteObjects }, admin);
    await apply(app(1));
    await remove(false);
    expect(store.get("hello")).toMatchObject({ revisions: [], deletion: { deletesObjects: false } });
    expect(deployments.list()).toEqual([]);
    await expect(remove(false)).rejects.toMatchObject({ code: "NOT_FOUND" });
    await remove(true);
    await apply(app(1));
    expect(store.get("hello")).toMatchObject({
      revisions: [{ number: 4 }],
      deletion: { number: 3, deletesObjects: true, createdAtMs: 2 },
    });
    expect(store.get("hello")?.deletion).not.toHaveProperty("deletesVolumes");
  });
});

describe("records that a member tampers with", () => {
  it("are ignored if altered", async () => {
    const node = await startNode();
    await node.apply(app(1));
    await forge(node, withNumber(2));
    expect(node.store.all()).toMatchObject([{ revisions: [{ number: 1 }] }]);
  });

  it("are replaced only when forced, and with a higher revision number", async () => {
    const node = await startNode();
    await node.apply(app(1));
    await forge(node, withNumber(7));
    await expect(node.apply(app(2))).rejects.toThrow("cannot verify revision 7 of hello");
    expect((await node.apply(app(2), { force: true })).deployments).toMatchObject([{ revision: 8 }]);
  });

  it("do not keep a deployment from being replaced if they have the highest number", async () => {
    const node = await startNode();
    await node.apply(app(1));
    await forge(node, withNumber(1_000_000));
    await node.apply(app(2), { force: true });
    await node.apply(app(3));
    expect(node.deployments.get("hello").revision?.number).toBe(1_000_002);
  });

  it("do not bring back a deleted deployment when replayed", async () => {
    const node = await startNode();
    await node.apply(app(1));
    const [first] = publishedAt(node).all();
    await node.deployments.delete({ id: "hello", deleteObjects: false }, admin);
    await publishedAt(node).put(HELLO_KEY, first as { text: string });
    await node.context.clock.advance(1);
    expect(node.store.get("hello")?.revisions).toEqual([]);
  });
});

describe("the signed records of a deployment", () => {
  /** Sets up a deployment whose author applied three revisions and was then removed. */
  async function withRemovedAuthor() {
    const early = await startNode();
    for (const version of [1, 2, 3]) await early.apply(app(version), {}, users.signer("otto"));
    users.setProblem("otto", "user-removed");
    onTestFinished(() => users.setProblem("otto", undefined));
    return { early, late: await startNode(early.collections, 100) };
  }

  const listedAt = async (node: Node) => (await featureAt(node).signedRecords?.[0]?.list()) ?? [];

  it("reach a new node once a user has kept them", async () => {
    const { late } = await withRemovedAuthor();
    const listed = await listedAt(late);
    expect(listed).toMatchObject([{ description: "App hello (revision 3)", isInEffect: false }]);
    await listed[0]?.keep(admin);
    for (const earlier of (await listedAt(late)).slice(1)) await earlier.keep(admin);
    await late.context.clock.advance(1);
    expect(late.deployments.history("hello").items.map(({ number }) => number)).toEqual([3, 2, 1]);
  });

  it("do not bring an overruled deletion of the app's data with them when a user keeps them", async () => {
    const [node, other] = [await startNode(), await startNode()];
    for (const each of [node, other]) await each.apply(app(1));
    await other.deployments.delete({ id: "hello", deleteObjects: true }, admin);
    const { digest, record } = headsAt(other)[0] ?? expect.unreachable();
    await forge(node, (text) => withNumber(3)(text).replace('"earlier":[]', `"earlier":["${digest}"]`));
    await node
      .collection({ name: "earlier-deployment-edits" })
      .put(`hello/${digest}`, { name: "hello", digest, record });
    await (await listedAt(node)).at(-1)?.keep(admin);
    await node.context.clock.advance(1);
    expect(node.store.get("hello")).toMatchObject({ revisions: [{ number: 3 }], deletion: undefined });
  });

  it("are removed by a deletion that clusters carry out", async () => {
    const { early } = await withRemovedAuthor();
    await (await listedAt(early))[0]?.remove?.(admin);
    expect(early.context.calls.call.mock.calls).toMatchObject([
      [{ name: "deployments.delete" }, { id: "hello", deleteObjects: false }, {}],
    ]);
  });

  it("become obsolete when a node that cannot verify them deletes the deployment", async () => {
    const { early, late } = await withRemovedAuthor();
    await late.deployments.delete({ id: "hello", deleteObjects: false }, admin);
    await early.context.clock.advance(1);
    expect(early.store.get("hello")?.revisions).toEqual([]);
    expect((await listedAt(late)).filter(({ isObsolete }) => !isObsolete)).toEqual([]);
  });
});

describe("concurrent changes", () => {
  /** Two partitioned nodes, both with revision 1. The second node's changes are later. */
  async function partitioned(): Promise<[Node, Node]> {
    const nodes: [Node, Node] = [await startNode(), await startNode(new Map(), 100)];
    await nodes[0].apply(app(1));
    await heal(...nodes);
    return nodes;
  }

  async function heal(one: Node, other: Node): Promise<void> {
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const) {
      await to.records.log.receive(headsAt(from));
      await to.context.clock.advance(1);
    }
  }

  const lines = ({ deployments }: Node): string[] =>
    historyRows(deployments.history("hello")).map(
      ({ number, revision, state }) => `${number} ${revision?.version ?? "deletion"} ${state}`,
    );
  const remove = ({ deployments }: Node) => deployments.delete({ id: "hello", deleteObjects: true }, admin);

  it("show the losing change as overruled on both sides, and report it once", async () => {
    const [left, right] = await partitioned();
    await left.apply(app(20), { clusters: ["edge"] });
    await right.apply(app(21), { clusters: ["home"] });
    await heal(left, right);
    await left.apply(app(3), { clusters: ["home"] });
    await heal(left, right);
    for (const node of [left, right]) {
      expect(lines(node)).toEqual(["3 3 waiting", "2 21 replaced", "2 20 overruled", "1 1 replaced"]);
      const { calls } = node.context.onOverruled.mock;
      expect(calls).toMatchObject([[{ kind: "revision", number: 2 }, ["edge", "home"]]]);
    }
    expect((await startNode(left.collections)).context.onOverruled).not.toHaveBeenCalled();
  });

  it("let a later change overrule several, and continue after the highest number", async () => {
    const [left, right] = await partitioned();
    for (const version of [20, 21]) await left.apply(app(version));
    await right.apply(app(99));
    await heal(left, right);
    await left.apply(app(4));
    expect(lines(left)).toEqual(["4 4 waiting", "3 21 overruled", "2 99 replaced", "1 1 replaced"]);
  });

  it("make a file stale that was exported from an overruled revision with a higher number", async () => {
    const [left, right] = await partitioned();
    for (const version of [20, 21]) await left.apply(app(version));
    const { source } = await left.deployments.export({ id: "hello" });
    await right.apply(app(99));
    await heal(left, right);
    await expect(left.apply(source, { origin: "0000000a" })).rejects.toThrow("would revert revision 2");
  });

  it("are a conflict until the loser is restored", async () => {
    const [left, right] = await partitioned();
    await left.apply(app(20));
    await right.apply(app(21));
    await heal(left, right);
    const conflicts = async () => featureAt(left).conflicts?.();
    expect(await conflicts()).toMatchObject([{ remedy: expect.stringContaining("--overruled-id 0002") }]);
    await left.deployments.undo({ id: "hello", overruledId: "0002", dryRun: false }, admin);
    expect(await conflicts()).toEqual([]);
  });

  it("keep a revision overruled by a deletion, so that it can be exported or restored", async () => {
    const [left, right] = await partitioned();
    await left.apply(app(2));
    await remove(right);
    await heal(left, right);
    expect(lines(left)).toEqual(["2 2 overruled"]);
    const choice = { id: "hello", overruledId: "0002", dryRun: false };
    expect((await left.deployments.export(choice)).source).toContain("hello:2");
    await expect(left.deployments.undo({ ...choice, revision: 2 }, admin)).rejects.toMatchObject({
      details: { fields: [{ field: "overruledId" }] },
    });
    await expect(left.deployments.export({ ...choice, overruledId: "0001" })).rejects.toThrow("no overruled");
    await left.deployments.undo(choice, admin);
    expect(left.deployments.get("hello").revision).toMatchObject({ number: 3, version: "2" });
  });

  it("never apply an overruled deletion, even after its conflict is discarded", async () => {
    const [left, right] = await partitioned();
    await remove(left);
    await right.apply(app(2));
    await heal(left, right);
    expect(lines(left)).toContain("2 deletion overruled");
    await (await featureAt(left).conflicts?.())?.[0]?.discard(admin);
    await left.context.clock.advance(1);
    expect([left.store.get("hello")?.deletion, ...lines(left)]).toEqual([
      undefined,
      "2 2 waiting",
      "1 1 replaced",
    ]);
  });
});

it("notifies observers only of the deployments that changed", async () => {
  const { apply, store } = await startNode();
  await apply("name: other\nimage: other");
  const other = store.get("other");
  const listener = vi.fn();
  store.observe(listener);
  await apply(app(1));
  expect(listener.mock.calls).toEqual([[["hello"]]]);
  expect(store.get("other")).toBe(other);
});

it("loads cluster services only once a deployment uses the cluster and the node has synced", async () => {
  const { apply, context } = await startNode();
  const loadsIn = async (id: string, caughtUp = Promise.resolve()): Promise<boolean> => {
    const onClusterUsed = vi.fn(async () => {});
    const own = { cluster: { id, uid: "" }, kubeName: "a", role: "server" } as const;
    const watch = new RecordWatch({
      ...context,
      caughtUp,
      ownNode: { get: () => own, observe: () => () => {} },
      onClusterUsed,
    });
    await watch.start();
    await context.clock.advance(1);
    await watch.stop();
    return onClusterUsed.mock.calls.length > 0;
  };
  await apply(app(1), { clusters: ["edge"] });
  for (let version = 2; version < 9; version++) await apply(app(version), { clusters: ["home"] });
  expect([await loadsIn("home"), await loadsIn("edge"), await loadsIn("other")]).toEqual([true, true, false]);
  expect(await loadsIn("home", new Promise(() => {}))).toBe(false);
});
