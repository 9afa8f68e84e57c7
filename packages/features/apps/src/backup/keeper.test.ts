import { MemoryDisk, memoryState, refusal, TestMesh } from "@pi-controller/feature/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it, vi } from "vitest";
import { manifest } from "../manifest.ts";
import { repositoriesCollection } from "../records.ts";
import { KIT_KEY, TestPorts } from "../testing/app-ports.ts";
import { AppWorld, initializeRepository } from "../testing/app-world.ts";
import { Keeper, type KeeperComponents } from "./keeper.ts";
import { standbyRepositoryId } from "./methods.ts";
import { RepositoryPasswords } from "./passwords.ts";

type KnownRecord = NonNullable<ReturnType<KeeperComponents["recordOf"]>>;

const [id, otherId] = ["0".repeat(26), "1".repeat(26)];
const own = { app: "wiki", id, password: "p".repeat(43) };
const standby = { ...own, id: standbyRepositoryId(own.password) };
const policy = { keeper: "keeper", target: null, everyHours: 24, keep: 14 };
const backups = [
  {
    id: "4f2a9c1e4f2a",
    at: new Date(0).toISOString(),
    bytes: 1,
    node: "node-id-a",
    revision: 1,
    testedAt: null,
  },
];
const folder = `apps/wiki/${id}`;

/** A keeper with one backup from the node a. */
async function start() {
  const mesh = new TestMesh({ manifests: [manifest], features: () => ({}) });
  await mesh.add("keeper");
  const context = mesh.peer("keeper").contextOf(manifest);
  const [ports, world, { signal }] = [new TestPorts(), new AppWorld(mesh.clock), new AbortController()];
  const port = ports.forNode("keeper", signal).backups;
  const reports = context.documents.own.collection(repositoriesCollection);
  const record: KnownRecord = {
    state: "running",
    backup: policy,
    instances: [
      { node: "a", copy: id },
      { node: "b", copy: otherId },
    ],
  };
  const components = {
    self: "keeper",
    backups: port,
    reports,
    transfers: world.transfersOf("keeper", signal),
    recordOf: () => record,
  };
  const disk = new MemoryDisk();
  async function keeperWith(passwords: "lost" | "passwords"): Promise<Keeper> {
    const state = memoryState(manifest, passwords === "lost" ? new MemoryDisk() : disk);
    const kept = new RepositoryPasswords({ ...context, state });
    await kept.start();
    return new Keeper({ ...components, passwords: kept }, { folder: "" });
  }
  const keeper = await keeperWith("passwords");
  const { offer } = await keeper.open(own, "a");
  await initializeRepository(world.connect("a", offer));
  await keeper.close({ id, token: offer.token, backups });
  return { keeper, keeperWith, port, ports, record, reports, storage: await port.openFolder(""), world };
}

describe("a backup", () => {
  it.each<[string, Partial<KnownRecord>, typeof own]>([
    ["from a node that does not run the app", { instances: [] }, own],
    ["of a deleted app", { state: "deleted" }, own],
    ["of an app without backups", { backup: null }, standby],
    ["for another keeper's disk", { backup: { ...policy, keeper: "other" } }, standby],
    [
      "into another keeper's repository on a target",
      { backup: { ...policy, keeper: "other", target: "nas" } },
      own,
    ],
    [
      "to a standby, from a node that does not run the app",
      { instances: [], backup: { ...policy, keeper: "other", target: "nas" } },
      standby,
    ],
  ])("%s is refused", async (_what, change, request) => {
    const { keeper, record } = await start();
    Object.assign(record, change);
    await expect(keeper.open(request, "a")).rejects.toThrow(
      refusal("PERMISSION_DENIED", "does not let that node"),
    );
  });

  it.each([{ app: "blog" }, { password: "q".repeat(43) }])(
    "with %j cannot open another's repository, also after a restart",
    async (change) => {
      const keeper = await (await start()).keeperWith("passwords");
      await expect(keeper.open({ ...own, ...change }, "b")).rejects.toThrow(
        refusal("PERMISSION_DENIED", "another app or instance"),
      );
    },
  );

  it("is refused if its target has just changed", async () => {
    const { keeper, record } = await start();
    record.backup = { ...policy, target: "nas" };
    await expect(keeper.open(own, "a")).rejects.toThrow(refusal("ABORTED", "has just changed"));
  });

  it("continues a repository that the keeper's document has forgotten, as after going back a version", async () => {
    const { keeper, reports } = await start();
    await reports.delete(id);
    const { isNew, offer } = await keeper.open(own, "a");
    await keeper.close({ id, token: offer.token, backups });
    expect(isNew).toBe(false);
    expect(reports.get(id)?.backups).toEqual(backups);
  });

  it("is listed again after the keeper has started from an older card", async () => {
    const { keeper, reports } = await start();
    await reports.put(id, { ...(reports.get(id) ?? expect.fail()), backups: [] });
    await keeper.reloadLists();
    expect(reports.get(id)?.backups).toEqual(backups);
  });

  it("ends the access of the one before it", async () => {
    const { keeper, reports, world } = await start();
    const [first, second] = [await keeper.open(own, "a"), await keeper.open(own, "a")];
    expect([...world.sessions.keys()]).toEqual([second.offer.token]);
    await expect(keeper.close({ id, token: first.offer.token, backups: [] })).rejects.toThrow(
      refusal("ABORTED", "ended the transfer"),
    );
    await keeper.close({ id, token: second.offer.token, backups: null });
    await expect(keeper.close({ id, token: second.offer.token, backups: [] })).rejects.toThrow(
      "ended the transfer",
    );
    expect(reports.get(id)?.backups).toEqual(backups);
  });

  it("of a cluster's data gets one repository for each writer, app and target", async () => {
    const { keeper } = await start();
    const place = { app: "wiki", target: null, writer: "node-id-a" };
    const { password } = await keeper.openShared(place, otherId);
    expect(await keeper.openShared(place, "2".repeat(26))).toMatchObject({ id: otherId, password });
    for (const [index, change] of [{ writer: "node-id-b" }, { app: "blog" }, { target: "nas" }].entries())
      expect(
        (await keeper.openShared({ ...place, ...change }, String(index + 3).repeat(26))).password,
      ).not.toBe(password);
  });
});

describe("a restore", () => {
  it("ends a backup, and holds off the next", async () => {
    const { keeper, world } = await start();
    await keeper.open(own, "a");
    const { offer } = await keeper.lend(id);
    expect([...world.sessions.keys()]).toEqual([offer.token]);
    await expect(keeper.open(own, "a")).rejects.toThrow(refusal("ABORTED", "being restored"));
  });

  it("cannot change the list of backups", async () => {
    const { keeper, reports } = await start();
    await keeper.close({ id, token: (await keeper.lend(id)).offer.token, backups: [] });
    expect(reports.get(id)?.backups).toEqual(backups);
  });

  it("is served even when no more readers may browse", async () => {
    const { keeper, world } = await start();
    await keeper.open(own, "a");
    for (let count = 0; count < 8; count++) await keeper.lend(id, "browse");
    await expect(keeper.lend(id, "browse")).rejects.toThrow(refusal("UNAVAILABLE", "Too many"));
    await keeper.lend(id);
    await keeper.stop();
    expect(world.sessions.size).toBe(0);
  });

  it("says so if the backups have left their folder", async () => {
    const { keeper, storage } = await start();
    await storage.remove(`${folder}/config`);
    await expect(keeper.lend(id)).rejects.toThrow(refusal("NOT_FOUND", "no longer in their folder"));
  });
});

describe("the emergency kit", () => {
  it("recovers a lost password and list", async () => {
    const keeper = await (await start()).keeperWith("lost");
    await expect(keeper.lend(id)).rejects.toThrow(refusal("FAILED_PRECONDITION", "emergency kit's key"));
    expect(await keeper.adopt("wiki", null, KIT_KEY)).toMatchObject([{ id, backups }]);
    expect((await keeper.lend(id)).password).toBe(own.password);
    expect(await keeper.recordIn(id)).toMatchObject({ backup: policy });
  });

  it("opens a repository whose list is damaged", async () => {
    const { keeper, storage } = await start();
    await storage.write(`${folder}/backups.json`, Buffer.from("["));
    expect(await keeper.adopt("wiki", null, KIT_KEY)).toMatchObject([{ id, backups: [] }]);
  });

  it("tells a wrong key from a missing backup", async () => {
    const { keeper } = await start();
    await expect(keeper.adopt("wiki", null, "wrong")).rejects.toThrow("not the emergency kit's key");
    await expect(keeper.adopt("blog", null, KIT_KEY)).rejects.toThrow(
      refusal("NOT_FOUND", "no backup of app blog"),
    );
  });

  it("gets each password once after it is replaced, even if the first attempt fails", async () => {
    const { keeper, keeperWith, port, ports, reports } = await start();
    const encrypt = vi.spyOn(port, "encrypt").mockRejectedValueOnce(new MeshError("UNAVAILABLE", "Busy"));
    ports.kitRecipient = "age1new";
    await (await keeperWith("lost")).reencryptForKit();
    await expect(keeper.reencryptForKit()).rejects.toThrow(refusal("UNAVAILABLE", "wiki: Busy"));
    for (let count = 0; count < 2; count++) await keeper.reencryptForKit();
    ports.kitRecipient = undefined;
    await keeper.open(own, "a");
    expect(encrypt).toHaveBeenCalledTimes(2);
    expect(reports.get(id)?.kitRecipient).toBe("age1new");
  });
});

it("deletes one repository, and leaves the app's others", async () => {
  const { keeper, storage } = await start();
  await keeper.open({ ...own, id: otherId }, "b");
  await keeper.remove(id);
  expect(new Set((await storage.list("apps/wiki")).map(({ path }) => path.slice(0, 26)))).toEqual(
    new Set([otherId]),
  );
  await expect(keeper.lend(id)).rejects.toThrow(refusal("NOT_FOUND", `Repository ${id}`));
});
