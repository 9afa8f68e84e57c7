import { storedAppSchema } from "../migrations/saved-apps.ts";
import "./recovery.ts";
import type { BackupPart, Difference, PartRestoreRequest } from "@pi-controller/feature/backup";
import { applyAll, openedAt, restoreRequest, savedBy } from "@pi-controller/feature/testing";
import type { OperationView } from "@pi-controller/operations";
import { MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { deleteApp, restoreApp, stopApp } from "../contract/index.ts";
import { AppMesh, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";
import { KIT_KEY } from "../testing/app-ports.ts";

const partAt = (mesh: AppMesh, at: string) =>
  mesh.peer(at).features.apps.backupParts?.[0] as Required<BackupPart>;

/** Compares at the node `at`, which takes the place of a. */
async function compare(mesh: AppMesh, at: string, saved: unknown, request: Partial<PartRestoreRequest>) {
  const caller = { calls: mesh.peer(at).dispatcher, context: mesh.caller({ at }) };
  return (await partAt(mesh, at).compare(saved, restoreRequest(caller, { a: idOf(at) }, request)))
    .differences;
}

const passwordsAt = (mesh: AppMesh, at: string) => openedAt(mesh.node(at));

async function carryOut(mesh: AppMesh, differences: readonly Difference[]): Promise<void> {
  const [started] = await mesh.run(applyAll(differences));
  expect(await mesh.finish(started as OperationView)).toMatchObject({ state: "done" });
}

/** The app runs on a and b, and c keeps a backup of each. */
async function withTwoInstances(backup: { target: string } | { keeper: string }): Promise<AppMesh> {
  const labels = { room: "garden" };
  const mesh = await AppMesh.of([{ name: "a", labels }, { name: "b", labels }, "c"]);
  mesh.ports.targets.set("nas", idOf("c"));
  await mesh.up({ files: wikiFiles(), labels: "room=garden", backup });
  await mesh.backUp();
  return mesh;
}

const writersOn = (mesh: AppMesh, name: string) => [...new Set(mesh.data(name).map(({ node }) => node))];

describe("a restore of the mesh", () => {
  /** The only node has died. The new one has its target again, and has never heard of the app. */
  async function afterDeadCard() {
    const mesh = await AppMesh.of(["a"]);
    mesh.ports.targets.set("nas", idOf("a"));
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { target: "nas" } });
    const data = await mesh.backUp();
    const saved = await savedBy(partAt(mesh, "a"));
    await mesh.remove("a");
    await mesh.add("new");
    await mesh.clock.advance(6_000);
    mesh.ports.targets.set("nas", idOf("new"));
    return { mesh, data, saved };
  }
  const withoutIds = [
    storedAppSchema.parse({ name: "wiki", nodes: ["a"], backup: { keeper: "a", target: "nas" } }),
  ];

  it.each(["with", "without"])(
    "brings an app back with its data, from a backup %s the ids of its nodes",
    async (ids) => {
      const { data, mesh, ...rest } = await afterDeadCard();
      const saved = ids === "with" ? rest.saved : withoutIds;
      await carryOut(mesh, await compare(mesh, "new", saved, { kitKey: KIT_KEY }));
      expect(mesh.serving()).toEqual(["new"]);
      expect(mesh.data("new").slice(0, data.length)).toEqual(data);
      expect(await compare(mesh, "new", saved, { kitKey: KIT_KEY })).toEqual([]);
    },
  );

  it("gives the kit's key to the keeper's successor, and not to a member that claims the target", async () => {
    const { mesh, saved } = await afterDeadCard();
    await mesh.add("other");
    await mesh.clock.advance(6_000);
    mesh.ports.targets.set("nas", idOf("other"));
    await carryOut(mesh, await compare(mesh, "new", saved, { kitKey: KIT_KEY }));
    expect(passwordsAt(mesh, "new")).toHaveLength(1);
    expect(passwordsAt(mesh, "other")).toEqual([]);
  });

  describe("whose app had its backups on the card of c", () => {
    const saved = [
      storedAppSchema.parse({ name: "wiki", nodes: ["a"], backup: { keeper: "c", target: null } }),
    ];
    const successors = (keeper: string) => ({
      kitKey: KIT_KEY,
      successorOf: (_: string, name: string | undefined) => idOf(name === "a" ? "new" : keeper),
    });

    it("brings the app back if that card is in the mesh", async () => {
      const old = await AppMesh.withWiki();
      const data = await old.backUp();
      const mesh = await AppMesh.after(old, ["new", "c"]);
      await carryOut(mesh, await compare(mesh, "new", saved, successors("c")));
      expect([mesh.serving(), mesh.data("new").slice(0, data.length)]).toEqual([["new"], data]);
    });

    it("says where the backups were if c has a new card", async () => {
      const mesh = await AppMesh.of(["new", "blank"]);
      const differences = await compare(mesh, "new", saved, successors("blank"));
      await expect(mesh.run(applyAll(differences))).rejects.toThrow("only on the card of c");
    });
  });

  describe("whose app had two instances", () => {
    async function afterTwoDeadCards(names: readonly string[]) {
      const old = await withTwoInstances({ target: "nas" });
      const saved = await savedBy(partAt(old, "a"));
      const mesh = await AppMesh.after(old, names);
      mesh.ports.targets.set("nas", idOf("new-c"));
      const successorOf = (_: string, name: string | undefined) =>
        mesh.nodes.find((node) => node.name === `new-${name}`)?.id;
      return { mesh, missing: () => compare(mesh, "new-a", saved, { kitKey: KIT_KEY, successorOf }) };
    }

    it("gives each of them its own data", async () => {
      const { mesh, missing } = await afterTwoDeadCards(["new-a", "new-b", "new-c"]);
      for (const difference of await missing()) await carryOut(mesh, [difference]);
      expect(mesh.serving()).toEqual(["new-a", "new-b"]);
      expect([writersOn(mesh, "new-a"), writersOn(mesh, "new-b")]).toEqual([
        ["a", "new-a"],
        ["b", "new-b"],
      ]);
      expect(await missing()).toEqual([]);
    });

    it("restores the second once its node has joined", async () => {
      const { mesh, missing } = await afterTwoDeadCards(["new-a", "new-c"]);
      await carryOut(mesh, (await missing()).slice(0, 1));
      expect(await missing()).toMatchObject([
        { name: "wiki on b", problem: expect.stringContaining("b is no longer in the mesh") },
      ]);
      await mesh.add("new-b");
      await mesh.clock.advance(6_000);
      await carryOut(mesh, await missing());
      expect(writersOn(mesh, "new-b")).toEqual(["b", "new-b"]);
    });
  });

  it.each<[string, object, Partial<PartRestoreRequest>]>([
    ["give the kit", {}, { kitKey: undefined }],
    ["If its machine still has the data", {}, { occasion: "new-keys" }],
    ["a is no longer in the mesh", {}, { successorOf: () => undefined }],
    ["only on the card of c", { backup: { keeper: "c", target: null } }, {}],
    ["c, which kept its backups, is no longer", { backup: { keeper: "c", target: "nas" } }, {}],
    ["It had no backups", { backup: null }, {}],
    ["Each of its instances", { nodes: ["a", "b"] }, {}],
  ])("starts no app, and says: %s", async (advice, app, request) => {
    const mesh = await AppMesh.of(["new"]);
    const saved = [{ ...withoutIds[0], ...app }];
    expect(await compare(mesh, "new", saved, { kitKey: KIT_KEY, ...request })).toMatchObject([
      { name: "wiki", problem: expect.stringContaining(advice) },
    ]);
  });
});

describe("the replacement of a node", () => {
  async function replaceA(mesh: AppMesh, request: Partial<PartRestoreRequest> = {}) {
    const saved = await partAt(mesh, "b").ofNode({ id: idOf("a"), name: "a" });
    return compare(mesh, "b", saved, { occasion: "replacement", ...request });
  }

  it("restores its app on the new node, without the kit", async () => {
    const mesh = await AppMesh.withWiki();
    const data = await mesh.backUp();
    await mesh.remove("a");
    await carryOut(mesh, await replaceA(mesh));
    expect(mesh.serving()).toEqual(["b"]);
    expect(mesh.data("b").slice(0, data.length)).toEqual(data);
    expect(await replaceA(mesh)).toEqual([]);
  });

  it("needs no kit although the old node alone kept the app's backups in a target", async () => {
    const mesh = await AppMesh.of(["a", "b"]);
    mesh.ports.targets.set("nas", idOf("a"));
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { target: "nas" } });
    const data = await mesh.backUp();
    const old = { id: idOf("a"), name: "a" };
    const earlier = await partAt(mesh, "b").ofNode(old);
    const needed = partAt(mesh, "b").secrets.neededBy(earlier);
    const secrets = passwordsAt(mesh, "a").filter(({ digest }) => needed.includes(digest));
    await mesh.remove("a");
    mesh.ports.targets.set("nas", idOf("b"));
    const saved = await partAt(mesh, "b").ofNode(old, earlier);
    expect(await compare(mesh, "b", saved, { occasion: "replacement" })).toMatchObject([
      { problem: expect.stringContaining("--target nas --kit FILE") },
    ]);
    await carryOut(mesh, await compare(mesh, "b", saved, { occasion: "replacement", secrets }));
    expect(mesh.data("b").slice(0, data.length)).toEqual(data);
  });

  it("gives a saved password to the new node, and not to a member that claims the target", async () => {
    const mesh = await AppMesh.of(["a", "b", "c"]);
    mesh.ports.targets.set("nas", idOf("a"));
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { target: "nas" } });
    await mesh.backUp();
    const saved = await partAt(mesh, "b").ofNode({ id: idOf("a"), name: "a" });
    const secrets = passwordsAt(mesh, "a");
    await mesh.remove("a");
    mesh.ports.targets.set("nas", idOf("c"));
    await carryOut(mesh, await compare(mesh, "b", saved, { occasion: "replacement", secrets }));
    expect(passwordsAt(mesh, "b")).toHaveLength(1);
    expect(passwordsAt(mesh, "c")).toEqual([]);
  });

  it("sends a saved password to no other target than that of its repository", async () => {
    const mesh = await AppMesh.of(["a", "b"]);
    mesh.ports.targets.set("nas", idOf("a"));
    await mesh.up({ files: wikiFiles(), node: idOf("a"), backup: { target: "nas" } });
    await mesh.backUp();
    const genuine = await partAt(mesh, "b").ofNode({ id: idOf("a"), name: "a" });
    const secrets = passwordsAt(mesh, "a");
    await mesh.remove("a");
    mesh.ports.targets.set("other", idOf("b"));
    const forged: typeof genuine = JSON.parse(JSON.stringify(genuine).replaceAll('"nas"', '"other"'));
    expect(await compare(mesh, "b", forged, { occasion: "replacement", secrets })).toMatchObject([
      { problem: expect.stringContaining("need the emergency kit") },
    ]);
  });

  it("keeps the instance of another dead node for that node's own replacement", async () => {
    const mesh = await withTwoInstances({ keeper: idOf("c") });
    for (const name of ["a", "b"]) await mesh.remove(name);
    await mesh.add("new-a", "new-b");
    await mesh.clock.advance(6_000);
    for (const name of ["a", "b"]) {
      const saved = await partAt(mesh, "c").ofNode({ id: idOf(name), name });
      const request = { occasion: "replacement", successorOf: () => idOf(`new-${name}`) } as const;
      await carryOut(mesh, await compare(mesh, "c", saved, request));
    }
    expect([writersOn(mesh, "new-a"), writersOn(mesh, "new-b")]).toEqual([
      ["a", "new-a"],
      ["b", "new-b"],
    ]);
  });

  it("does not start an app that a thief may have deployed", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.backUp();
    expect(await replaceA(mesh, { suspects: ["wiki"] })).toMatchObject([
      { problem: expect.stringContaining("no longer trusted") },
    ]);
  });

  it("does not start an app empty if its backups have died with their keeper", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.backUp();
    await mesh.remove("c");
    expect(await replaceA(mesh)).toMatchObject([
      { problem: expect.stringContaining("No node has a backup") },
    ]);
  });

  it("says that a stopped app will start", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.backUp();
    await mesh.call(stopApp, WIKI);
    await mesh.clock.advance(10_000);
    expect(await replaceA(mesh)).toMatchObject([{ caveat: ", although it was stopped" }]);
  });

  it("leaves a deleted app deleted", async () => {
    const mesh = await AppMesh.withWiki();
    await mesh.backUp();
    await mesh.succeed(deleteApp, WIKI);
    expect(await replaceA(mesh)).toEqual([]);
  });
});

describe("an app that b has deployed by itself", () => {
  const OLD_B = { id: idOf("b"), name: "b" };

  /** Only the schedule has made backups, and the newest is of b. */
  async function withGuest(): Promise<AppMesh> {
    const mesh = await AppMesh.of([{ name: "a", labels: { room: "garden" } }, "b", "c"]);
    mesh.ports.targets.set("nas", idOf("c"));
    await mesh.up({ files: wikiFiles(), labels: "room=garden", backup: { target: "nas" } });
    await mesh.clock.advance(5 * MINUTE_MS);
    await mesh.label("b", "room", "garden");
    await mesh.clock.advance(20 * MINUTE_MS);
    return mesh;
  }

  async function replace(mesh: AppMesh, name: string, earlier?: unknown) {
    const saved = await partAt(mesh, "c").ofNode({ id: idOf(name), name }, earlier);
    return compare(mesh, "c", saved, { occasion: "replacement", successorOf: () => idOf("new") });
  }

  it.each(["down", "removed"])(
    "comes back with b's data on the replacement of b, which is %s",
    async (how) => {
      const mesh = await withGuest();
      const earlier = await partAt(mesh, "c").ofNode(OLD_B);
      if (how === "down") mesh.powerOff("b");
      else await mesh.remove("b");
      await mesh.add("new");
      await mesh.clock.advance(MINUTE_MS);
      await carryOut(mesh, await replace(mesh, "b", earlier));
      expect(mesh.serving()).toEqual(["a", "new"]);
      expect(writersOn(mesh, "new")).toEqual(["b", "new"]);
      expect(await replace(mesh, "b", earlier)).toEqual([]);
    },
  );

  it("does not give b's data to the replacement of a", async () => {
    const mesh = await withGuest();
    await mesh.remove("a");
    await mesh.add("new");
    await mesh.clock.advance(MINUTE_MS);
    await carryOut(mesh, await replace(mesh, "a"));
    expect(mesh.serving()).toEqual(["b", "new"]);
    expect(writersOn(mesh, "new")).toEqual(["a", "new"]);
  });

  it("does not give b's data to a when a is restored after b was removed", async () => {
    const mesh = await withGuest();
    await mesh.remove("b");
    await mesh.succeed(restoreApp, { ...WIKI, node: idOf("a") });
    expect(writersOn(mesh, "a")).toEqual(["a"]);
  });

  it("gives each instance its own data in a restore of the mesh", async () => {
    const old = await withGuest();
    const saved = await savedBy(partAt(old, "a"));
    const mesh = await AppMesh.after(old, ["new-a", "new-b", "new-c"]);
    mesh.ports.targets.set("nas", idOf("new-c"));
    const successorOf = (_: string, name: string | undefined) => idOf(`new-${name}`);
    const missing = () => compare(mesh, "new-a", saved, { kitKey: KIT_KEY, successorOf });
    for (const difference of await missing()) await carryOut(mesh, [difference]);
    expect([writersOn(mesh, "new-a"), writersOn(mesh, "new-b")]).toEqual([
      ["a", "new-a"],
      ["b", "new-b"],
    ]);
    expect([mesh.serving(), await missing()]).toEqual([["new-a", "new-b"], []]);
  });
});
