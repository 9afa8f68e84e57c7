import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { DAY_MS, rulesAllow } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { deleteTablet, deleteView, pairTablet, setView, tablets } from "./contract/index.ts";
import { startHome } from "./mesh.fixture.ts";

const request = { name: "kitchen", view: "hall", code: "CODE" };

describeKind(
  tablets,
  async () => {
    const { mesh } = await startHome();
    await mesh.call(setView, { name: "hall", items: [] });
    await mesh.clock.advance(1_000);
    const withKey = (keyHash: string) => ({ name: "kitchen", view: "hall", keyHash });
    return { mesh, specs: [withKey("one"), withKey("two"), withKey("three")] };
  },
  { isFinal: true },
);

async function paired() {
  const { mesh } = await startHome();
  await mesh.call(setView, { name: "hall", items: ["lamp", { device: "door", readOnly: true }] });
  await mesh.call(pairTablet, request, { user: "bob" });
  /** The devices that `b` lets the tablet see or operate; undefined if it refuses the tablet. */
  const allowed = async (verb: "get" | "update") => {
    await mesh.clock.advance(1_000);
    const tablet = (await mesh.peer("b").features.views.findTablet("key"))();
    const resource = verb === "get" ? "devices" : "device-controls";
    return (
      tablet &&
      ["lamp", "door", "cellar"].filter((name) => rulesAllow(tablet.rules, { verb, resource, name }))
    );
  };
  return { allowed, mesh };
}

it("lets a tablet see its view's devices, and operate those that are not read-only", async () => {
  const { allowed } = await paired();
  expect([await allowed("get"), await allowed("update")]).toEqual([["lamp", "door"], ["lamp"]]);
});

it("lets the tablet of an empty view see and operate nothing", async () => {
  const { allowed, mesh } = await paired();
  await mesh.call(setView, { name: "hall", items: [] });
  expect([await allowed("get"), await allowed("update")]).toEqual([[], []]);
});

it.each([-3_650, 3_650])(
  "keeps a tablet logged in after a restart with the clock moved by %i days",
  async (days) => {
    const { allowed, mesh } = await paired();
    mesh.setTime(mesh.clock.now() + days * DAY_MS);
    await mesh.restart("b");
    expect(await allowed("update")).toEqual(["lamp"]);
  },
);

it("keeps a tablet logged in when the node that paired it is removed", async () => {
  const { allowed, mesh } = await paired();
  await allowed("get");
  await mesh.remove("a");
  expect(await allowed("update")).toEqual(["lamp"]);
});

it("lets a tablet in after the user who paired it is removed", async () => {
  const { allowed, mesh } = await paired();
  await allowed("get");
  mesh.removeUser("bob");
  expect(await allowed("get")).toBeDefined();
});

it("refuses a tablet once the user who paired it is removed as stolen", async () => {
  const { allowed, mesh } = await paired();
  await allowed("get");
  mesh.users.removeAsStolen("bob");
  expect(await allowed("get")).toBeUndefined();
});

it("names the theft as the reason why a thief's tablet cannot log in", async () => {
  const { mesh } = await paired();
  mesh.users.removeAsStolen("bob");
  const problems = await mesh.peer("a").features.views.problems?.onRequest?.();
  expect(problems).toMatchObject([{ text: expect.stringContaining("stolen") }]);
});

it.each(["credential-revoked", "credential-unknown", "login-ended"] as const)(
  "refuses a tablet that is up for review as %s, until it is renewed",
  async (problem) => {
    const { allowed, mesh } = await paired();
    await allowed("get");
    mesh.users.setProblem("bob", problem);
    expect(await allowed("get")).toBeUndefined();
    const source = mesh.peer("a").features.views.signedRecords?.find(({ kind }) => kind === "tablet");
    for (const record of (await source?.list()) ?? []) await mesh.run(record.keep(mesh.caller()));
    expect(await allowed("update")).toEqual(["lamp"]);
  },
);

it("obeys only the restrictions of a view that was put up for review while the node was off", async () => {
  const { allowed, mesh } = await paired();
  await allowed("get");
  await mesh.stop("b");
  const items = [{ device: "lamp", readOnly: true }, "cellar"];
  await mesh.call(setView, { name: "hall", items }, { user: "ann" });
  mesh.users.removeAsStolen("ann");
  await mesh.start("b");
  expect([await allowed("get"), await allowed("update")]).toEqual([["lamp"], []]);
});

it("obeys a removal that was put up for review while the node was off", async () => {
  const { allowed, mesh } = await paired();
  await allowed("get");
  await mesh.stop("b");
  await mesh.call(deleteTablet, { name: "kitchen" }, { user: "ann" });
  mesh.users.removeAsStolen("ann");
  await mesh.start("b");
  expect(await allowed("get")).toBeUndefined();
});

it.each([
  [{ code: "WRONG" }, "no tablet shows this code"],
  [{ view: "attic" }, "there is no view named attic"],
  [{ name: "second" }, "kitchen is already paired"],
])("refuses to pair with %j", async (change, message) => {
  const { mesh } = await paired();
  await expect(mesh.call(pairTablet, { ...request, ...change })).rejects.toThrow(message);
});

it("refuses pairing by a user who may operate only some devices", async () => {
  const { mesh } = await paired();
  mesh.users.setRights("ann", ({ name, resource }) => resource !== "device-controls" || name === "lamp");
  await expect(mesh.call(pairTablet, request, { user: "ann" })).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
  });
});

it("refuses to delete a view that a tablet shows", async () => {
  const { mesh } = await paired();
  await expect(mesh.call(deleteView, { name: "hall" })).rejects.toThrow("kitchen");
});

it("lists a tablet that cannot log in until it is removed", async () => {
  const { mesh } = await paired();
  const problems = () => mesh.peer("a").features.views.problems?.onRequest?.();
  expect(await problems()).toEqual([]);
  mesh.users.removeAsStolen("bob");
  expect(await problems()).toMatchObject([{ title: "The wall tablet kitchen cannot log in" }]);
  await mesh.call(deleteTablet, { name: "kitchen" });
  expect(await problems()).toEqual([]);
});

describe("the backup of tablets", () => {
  type Mesh = Awaited<ReturnType<typeof startHome>>["mesh"];
  const partOf = (mesh: Mesh) => mesh.peer("a").features.views.backupParts?.[1] as Required<BackupPart>;
  const tabletAt = async (mesh: Mesh) => (await mesh.peer("a").features.views.findTablet("key"))();

  async function restore(mesh: Mesh, saved: unknown, options: Partial<PartRestoreRequest> = {}) {
    const request = {
      calls: mesh.peer("a").dispatcher,
      context: mesh.caller(),
      origin: { meshId: "mesh", node: mesh.node("a").id },
      successorOf: () => undefined,
      ...options,
    };
    const { differences } = await partOf(mesh).compare(saved, request);
    for (const difference of differences) if ("apply" in difference) await mesh.run(difference.apply());
    return { differences, remarks: partOf(mesh).remarks(saved, request) };
  }

  async function newMeshWithView() {
    const saved = await partOf((await paired()).mesh).save();
    const { mesh } = await startHome(["a"]);
    await mesh.call(setView, { name: "hall", items: ["lamp"] });
    return { mesh, saved };
  }

  it("lets a tablet log in to a restored mesh with its old key", async () => {
    const { mesh, saved } = await newMeshWithView();
    await restore(mesh, saved, { occasion: "restore" });
    expect(await tabletAt(mesh)).toMatchObject({ userName: "tablet:kitchen" });
    expect(await restore(mesh, saved)).toEqual({ differences: [], remarks: [] });
  });

  it.each([{ occasion: "restore", stolen: true }, { occasion: "new-keys" }] as const)(
    "names a tablet instead of restoring it, with %j",
    async (options) => {
      const { mesh, saved } = await newMeshWithView();
      expect((await restore(mesh, saved, options)).remarks).toEqual([expect.stringContaining("kitchen")]);
      expect(await tabletAt(mesh)).toBeUndefined();
    },
  );

  it("does not let a removed tablet in again", async () => {
    const { mesh } = await paired();
    const saved = await partOf(mesh).save();
    await mesh.call(deleteTablet, { name: "kitchen" });
    expect((await restore(mesh, saved)).differences).toMatchObject([
      { problem: expect.stringContaining("removed") },
    ]);
    expect(await tabletAt(mesh)).toBeUndefined();
  });

  it("leaves out a tablet whose user was stolen", async () => {
    const { mesh } = await paired();
    mesh.users.removeAsStolen("bob");
    expect(await partOf(mesh).save()).toBeUndefined();
  });

  it("is not restored by a user who may operate only some devices", async () => {
    const { mesh, saved } = await newMeshWithView();
    mesh.users.setRights("ann", ({ name, resource }) => resource !== "device-controls" || name === "lamp");
    await expect(restore(mesh, saved, { context: mesh.caller({ user: "ann" }) })).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
  });
});
