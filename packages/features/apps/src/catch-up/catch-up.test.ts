import { inspect } from "node:util";
import { ForgedEdits } from "@pi-controller/feature/testing";
import { DAY_MS, HOUR_MS, MeshError, MINUTE_MS } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import * as api from "../contract/index.ts";
import { manifest } from "../manifest.ts";
import { AppMesh, DB_PASSWORD, idOf, WIKI, wikiFiles } from "../testing/app-mesh.ts";
import { MAX_ATTEMPTS } from "./catch-up.ts";

const labels = { room: "garden" };
const REQUEST = { files: wikiFiles(), labels: "room=garden", backup: { keeper: idOf("c") } };

const settle = (mesh: AppMesh): Promise<void> => mesh.clock.advance(3 * MINUTE_MS);
const serving = (mesh: AppMesh): string[] => mesh.serving().toSorted();
const stateOfB = async (mesh: AppMesh) =>
  (await mesh.view()).instances.find(({ node }) => node === idOf("b"));
const problemsOf = async (mesh: AppMesh) =>
  (await mesh.peer("a").features.apps.problems?.onRequest?.()) ?? [];

/** Only a has the label and the app. */
async function onA(user = "admin"): Promise<AppMesh> {
  const mesh = await AppMesh.of([{ name: "a", labels }, "b", "c"]);
  await mesh.up(REQUEST, { user });
  return mesh;
}

async function labelB(mesh: AppMesh, value: string | null = "garden"): Promise<AppMesh> {
  await mesh.label("b", "room", value);
  await settle(mesh);
  return mesh;
}

/** b has deployed the app by itself. */
const withGuest = async (): Promise<AppMesh> => labelB(await onA());

async function whileBIsOff(mesh: AppMesh, work: () => Promise<unknown>): Promise<void> {
  mesh.powerOff("b");
  await mesh.clock.advance(MINUTE_MS);
  await work();
  await mesh.run(mesh.start("b"));
  await settle(mesh);
}

function askForFiles(mesh: AppMesh): Promise<string> {
  const request = Buffer.from(JSON.stringify(WIKI));
  const { network } = mesh.peer("b").contextOf(manifest);
  const answer = network.request(idOf("a"), "apps.invited-bundle", request, { timeoutMs: 5_000 });
  return mesh.run(
    answer.then(
      () => "sent",
      (error: MeshError) => error.code,
    ),
  );
}

describe("a node that was off", () => {
  it("deploys an app for its labels when it returns, and is pending until then", async () => {
    const mesh = await AppMesh.of([{ name: "a", labels }, { name: "b", labels }, "c"]);
    await whileBIsOff(mesh, async () => {
      await mesh.up(REQUEST);
      expect(await stateOfB(mesh)).toMatchObject({
        deployment: "pending",
        problem: "b will deploy revision 1 when it returns",
      });
    });
    expect(serving(mesh)).toEqual(["a", "b"]);
    expect(await stateOfB(mesh)).toMatchObject({ state: "running", deployment: "applied", problem: null });
    expect([await problemsOf(mesh), mesh.problems]).toEqual([[], []]);
  });

  it("gets the revision that it missed, and keeps its data", async () => {
    const mesh = await withGuest();
    const data = [...mesh.data("b")];
    await whileBIsOff(mesh, () => mesh.up({ files: wikiFiles("2") }));
    expect(mesh.imageOn("b")).toBe("wiki:2");
    expect(mesh.data("b").slice(0, data.length)).toEqual(data);
  });

  it("takes the newer images of an update that it missed", async () => {
    const mesh = await withGuest();
    await whileBIsOff(mesh, async () => {
      mesh.world.push("wiki:1");
      await mesh.succeed(api.updateApp, WIKI);
    });
    expect(mesh.data("b").at(-1)?.image).toEqual(mesh.data("a").at(-1)?.image);
    expect(await mesh.view()).toMatchObject({ revision: 2, problem: null });
  });

  it("returns to its earlier data after an undo that it missed", async () => {
    const mesh = await withGuest();
    await mesh.up({ files: wikiFiles("2") });
    expect(mesh.imageOn("b")).toBe("wiki:2");
    await whileBIsOff(mesh, () => mesh.succeed(api.undoApp, WIKI));
    expect(new Set(mesh.data("b").map(({ image }) => image.name))).toEqual(new Set(["wiki:1"]));
  });

  it("keeps its data if it hears of an undo more than an hour after the change", async () => {
    const mesh = await withGuest();
    await mesh.up({ files: wikiFiles("2") });
    const written = mesh.data("b");
    await whileBIsOff(mesh, async () => {
      await mesh.succeed(api.undoApp, WIKI);
      await mesh.clock.advance(HOUR_MS);
    });
    expect([mesh.imageOn("b"), mesh.data("b").slice(0, written.length)]).toEqual(["wiki:1", written]);
  });

  it("is not the basis of a change while only a node that is down has the newest files", async () => {
    const mesh = await withGuest();
    await whileBIsOff(mesh, async () => {
      await mesh.up({ files: wikiFiles("2") });
      mesh.machine("b").failures.set("pull", new MeshError("UNAVAILABLE", "Cannot pull wiki:2"));
    });
    mesh.powerOff("a");
    await mesh.clock.advance(MINUTE_MS);
    await expect(mesh.call(api.deployApp, WIKI, { at: "c" })).rejects.toThrow("Only a has the newest files");
  });

  it("is not the basis of a change while it has no files, and the app's only other node is down", async () => {
    const mesh = await onA();
    mesh.powerOff("a");
    await labelB(mesh);
    const withoutEnv = { ...WIKI, files: wikiFiles("2").slice(0, 1) };
    await expect(mesh.call(api.planApp, withoutEnv, { at: "c" })).rejects.toThrow(
      "Only a has the newest files",
    );
  });

  it("does not deploy an app that was deleted meanwhile", async () => {
    const mesh = await AppMesh.of([{ name: "a", labels }, { name: "b", labels }, "c"]);
    await whileBIsOff(mesh, async () => {
      await mesh.up(REQUEST);
      await mesh.succeed(api.deleteApp, WIKI);
    });
    expect(mesh.machine("b").apps.size).toBe(0);
  });

  it("stops its copy of an app that was deleted meanwhile, and keeps the data", async () => {
    const mesh = await withGuest();
    await whileBIsOff(mesh, () => mesh.succeed(api.deleteApp, WIKI));
    expect(serving(mesh)).toEqual([]);
    expect(mesh.data("b")).not.toEqual([]);
  });

  it("does not start its copy again after that was restored elsewhere", async () => {
    const mesh = await withGuest();
    await mesh.backUp();
    await whileBIsOff(mesh, () => mesh.succeed(api.restoreApp, { ...WIKI, node: idOf("c") }));
    expect(serving(mesh)).toEqual(["a", "c"]);
  });

  it("does not get a revision whose deployment has failed on another node", async () => {
    const mesh = await AppMesh.of(["a", "b", "c"].map((name) => ({ name, labels })));
    await mesh.up(REQUEST);
    await whileBIsOff(mesh, async () => {
      mesh.machine("c").failures.set("save", new MeshError("RESOURCE_EXHAUSTED", "No free disk space"));
      await mesh.operate(api.deployApp, { ...WIKI, files: wikiFiles("2") });
    });
    expect(["a", "b", "c"].map((node) => mesh.imageOn(node))).toEqual(["wiki:2", "wiki:1", "wiki:1"]);
  });

  it("waits until it has reached two other nodes, since one could show it an old record", async () => {
    const mesh = await onA();
    await whileBIsOff(mesh, async () => {
      await mesh.label("b", "room", "garden");
      mesh.powerOff("c");
    });
    expect(serving(mesh)).toEqual(["a"]);
    expect((await stateOfB(mesh))?.problem).toContain("two other nodes");
    await mesh.run(mesh.start("c"));
    await settle(mesh);
    expect(serving(mesh)).toEqual(["a", "b"]);
  });
});

describe("a node that is labelled later", () => {
  it("deploys the app without interrupting the other nodes", async () => {
    const mesh = await withGuest();
    expect([serving(mesh), mesh.machine("a").starts]).toEqual([["a", "b"], 1]);
    expect(await mesh.view()).toMatchObject({ nodes: [idOf("a"), idOf("b")], problem: null });
  });

  it("deploys the app if it has only just joined", async () => {
    const mesh = await onA();
    await mesh.add("new");
    await mesh.label("new", "room", "garden");
    await settle(mesh);
    expect(serving(mesh)).toEqual(["a", "new"]);
  });

  it("starts its copy again after a power cut", async () => {
    const mesh = await withGuest();
    await whileBIsOff(mesh, async () => {});
    expect(serving(mesh)).toEqual(["a", "b"]);
    expect(mesh.eventTypes()).not.toContain("app.fenced");
  });

  it("waits while the app is stopped", async () => {
    const mesh = await onA();
    await mesh.call(api.stopApp, WIKI);
    await labelB(mesh);
    expect(mesh.machine("b").apps.size).toBe(0);
    await mesh.call(api.startApp, WIKI);
    await settle(mesh);
    expect(serving(mesh)).toEqual(["a", "b"]);
  });

  it("waits while it replaces another node, whose data it may get", async () => {
    const mesh = await onA();
    mesh.ports.takingOver.add("b");
    expect(serving(await labelB(mesh))).toEqual(["a"]);
    mesh.ports.takingOver.clear();
    await settle(mesh);
    expect(serving(mesh)).toEqual(["a", "b"]);
  });

  it("stops and starts with the app", async () => {
    const mesh = await withGuest();
    await mesh.call(api.stopApp, WIKI);
    expect(serving(mesh)).toEqual([]);
    await mesh.call(api.startApp, WIKI);
    expect(serving(mesh)).toEqual(["a", "b"]);
  });

  it("is backed up", async () => {
    const mesh = await withGuest();
    await mesh.succeed(api.backUpApp, { ...WIKI, node: idOf("b") });
    expect((await mesh.call(api.listAppBackups, WIKI)).items.map(({ node }) => node)).toContain(idOf("b"));
  });

  it("is named by the next deployment, which does not restart it", async () => {
    const mesh = await withGuest();
    await mesh.up({});
    await settle(mesh);
    expect([mesh.record()?.instances.length, mesh.machine("b").starts]).toEqual([2, 1]);
  });

  it("loses its data when the app is deleted with its data", async () => {
    const mesh = await withGuest();
    await mesh.succeed(api.deleteApp, { ...WIKI, deleteData: true });
    await settle(mesh);
    expect(mesh.machine("b").apps.size).toBe(0);
  });

  it("stops its copy when the label is removed, and goes on with its data when the label is back", async () => {
    const mesh = await withGuest();
    const data = [...mesh.data("b")];
    expect(serving(await labelB(mesh, null))).toEqual(["a"]);
    expect(serving(await labelB(mesh))).toEqual(["a", "b"]);
    expect(mesh.data("b").slice(0, data.length)).toEqual(data);
  });
});

describe("a node that cannot deploy the app", () => {
  it("says why, and deploys it once its owner allows apps", async () => {
    const mesh = await onA();
    mesh.machine("b").isAllowed = false;
    await labelB(mesh);
    const reason = expect.stringContaining("allow-apps");
    expect(await stateOfB(mesh)).toMatchObject({ deployment: "failed", problem: reason });
    expect(await problemsOf(mesh)).toMatchObject([
      { title: "b could not deploy the app wiki", text: reason },
    ]);
    mesh.machine("b").isAllowed = true;
    await mesh.clock.advance(10 * MINUTE_MS);
    expect([serving(mesh), await problemsOf(mesh)]).toEqual([["a", "b"], []]);
  });

  it("gives up on a download after a day, and shows no secret", async () => {
    const mesh = await AppMesh.of([{ name: "a", labels }, "b"]);
    await mesh.up({ ...REQUEST, backup: null });
    mesh.machine("b").failures.set("pull", new MeshError("UNAVAILABLE", `Bad login ${DB_PASSWORD}`));
    await labelB(mesh);
    await mesh.clock.advance(1.25 * DAY_MS);
    expect(mesh.machine("b").calls.filter((call) => call === "pull")).toHaveLength(MAX_ATTEMPTS);
    expect((await stateOfB(mesh))?.problem).toContain("It has given up: Bad login ***");
    expect(inspect(mesh.problems, { depth: null })).not.toContain(DB_PASSWORD);
  });

  it("rolls a failed change back, and does not repeat it after a restart", async () => {
    const mesh = await withGuest();
    await whileBIsOff(mesh, async () => {
      await mesh.up({ files: wikiFiles("2") });
      mesh.machine("b").failures.set("save", new MeshError("RESOURCE_EXHAUSTED", "No free disk space"));
    });
    await whileBIsOff(mesh, async () => {});
    expect(mesh.machine("b").calls.filter((call) => call === "save")).toHaveLength(1);
    expect([serving(mesh), mesh.imageOn("b")]).toEqual([["a", "b"], "wiki:1"]);
    expect(await stateOfB(mesh)).toMatchObject({ state: "running", deployment: "failed" });
  });
});

describe("without a valid signature", () => {
  it("a label in the roster gives a node neither the app nor its files", async () => {
    const mesh = await onA();
    await mesh.describe("b", { labels });
    await settle(mesh);
    expect([serving(mesh), await askForFiles(mesh)]).toEqual([["a"], "PERMISSION_DENIED"]);
    expect(await askForFiles(await labelB(mesh))).toBe("sent");
  });

  it("a node with such a label, as from its card, is told apart from one that will catch up", async () => {
    const mesh = await onA();
    await mesh.describe("b", { labels });
    await settle(mesh);
    const reason = expect.stringMatching(/will not deploy .* card/);
    expect(await stateOfB(mesh)).toMatchObject({ problem: reason });
    expect(await problemsOf(mesh)).toMatchObject([{ text: reason }]);
  });

  it("a label that was removed before the deployment does not count when the roster lists it again", async () => {
    const mesh = await AppMesh.of([{ name: "a", labels }, "b", "c"]);
    mesh.ports.signLabel(idOf("b"), "room", "garden");
    await mesh.up(REQUEST);
    await mesh.describe("b", { labels });
    await settle(mesh);
    expect([serving(mesh), await askForFiles(mesh)]).toEqual([["a"], "PERMISSION_DENIED"]);
  });

  it("an edited invitation invites nobody", async () => {
    const mesh = await onA();
    const invitations = new ForgedEdits(mesh.node("b"), "app-invitations");
    const edited = invitations.all().map((each) => {
      const content = { ...each.content, nodes: [idOf("b")] };
      return invitations.altered(each, { version: each.version + 1, content });
    });
    expect(edited).toHaveLength(1);
    await invitations.put(...edited);
    await mesh.describe("b", { labels });
    await settle(mesh);
    expect([serving(mesh), await askForFiles(mesh)]).toEqual([["a"], "PERMISSION_DENIED"]);
  });

  it("earlier records do not bring an old revision to a new node", async () => {
    const mesh = await onA();
    const records = new ForgedEdits(mesh.node("c"), "apps");
    const invitations = new ForgedEdits(mesh.node("c"), "app-invitations");
    const earlier = { records: records.all(), invitations: invitations.all() };
    await mesh.up({ files: wikiFiles("2") });
    await records.put(...earlier.records);
    await invitations.put(...earlier.invitations);
    await mesh.add("new");
    await mesh.label("new", "room", "garden");
    await settle(mesh);
    expect(new Set(mesh.data("new").map(({ image }) => image.name))).toEqual(new Set(["wiki:2"]));
  });

  it("the app of a removed user reaches no further node", async () => {
    const mesh = await onA("bob");
    mesh.users.removeAsStolen("bob");
    expect(serving(await labelB(mesh))).toEqual(["a"]);
    expect((await stateOfB(mesh))?.problem).toContain("up for review");
  });
});
