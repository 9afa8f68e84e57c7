import { successorsAmong } from "@pi-controller/feature/backup";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { DryRunPassed } from "@pi-controller/procedures";
import { describe, expect, it } from "vitest";
import {
  deleteFlag,
  flags,
  getFlag,
  getFlagHistory,
  getFlagValue,
  getFlagValues,
  listFlags,
  MAX_FLAGS,
  overrideFlag,
  setFlag,
  signFlags,
  undoFlag,
  watchFlags,
} from "./contract/index.ts";
import { FlagsMesh, type FlagsPeer } from "./testing/flags.fixture.ts";

const name = "watering.minutes";
const mayWriteFlags = [{ verbs: ["*" as const], resources: ["flags"] }];

const valuesAt = async (peer: FlagsPeer) => (await peer.call(getFlagValues, {})).values;

async function historyAt(peer: FlagsPeer): Promise<unknown[]> {
  const { items } = await peer.call(getFlagHistory, { name });
  return items.map(({ definition, revision, state }) => [revision, definition?.value ?? null, state]);
}

/** They are partitioned until `connect`. */
async function twoPeers(): Promise<{ mesh: FlagsMesh; a: FlagsPeer; b: FlagsPeer }> {
  const mesh = new FlagsMesh();
  await mesh.add("a", { name: "b", labels: { room: "garden" } });
  mesh.partition(["b"]);
  return { mesh, a: mesh.at("a"), b: mesh.at("b") };
}

function connect(mesh: FlagsMesh): Promise<void> {
  mesh.heal();
  return mesh.clock.advance(5_000);
}

describe("flag changes", () => {
  it("propagate to every node, which can resolve the values for any node", async () => {
    const { mesh, a, b } = await twoPeers();
    await a.call(setFlag, { name, value: 10 });
    await a.call(overrideFlag, { name, labels: "room=garden", value: 25 });
    await connect(mesh);
    expect([await valuesAt(a), await valuesAt(b)]).toEqual([{ [name]: 10 }, { [name]: 25 }]);
    expect(await a.call(getFlagValues, { node: b.id })).toEqual(await b.call(getFlagValues, {}));
    expect((await b.call(getFlagValue, { name })).override).toEqual({ labels: "room=garden", value: 25 });
    expect(a.events.at(-1)).toMatchObject({
      type: "flags.flag.changed",
      data: { name, revision: 2, by: "ada" },
    });
    await expect(a.call(overrideFlag, { name, node: "node-unknown", value: 1 })).rejects.toThrow("not found");
  });

  it("do not create a revision if the value is unchanged", async () => {
    const { a } = await twoPeers();
    const first = await a.call(setFlag, { name, value: 10 });
    expect(await a.call(setFlag, { name, text: "10" })).toEqual(first);
    expect(a.events).toHaveLength(1);
  });

  it("succeed for only one of two writers with the same If-Match", async () => {
    const { mesh, a } = await twoPeers();
    const { revisionId } = await a.call(setFlag, { name, value: 0 });
    const writes = [1, 2].map((value) => a.begin(setFlag, { name, value }, { ifMatch: [revisionId] }));
    expect(await mesh.run(Promise.allSettled(writes))).toMatchObject([
      { value: { value: 1 } },
      { reason: { code: "FAILED_PRECONDITION" } },
    ]);
  });

  it("cannot exceed the maximum number of flags", async () => {
    const { mesh, a } = await twoPeers();
    const names = Array.from({ length: MAX_FLAGS }, (_, index) => `flag${index}`);
    await mesh.run(Promise.all(names.map((each) => a.begin(setFlag, { name: each, value: 0 }))));
    await expect(a.call(setFlag, { name, value: 0 })).rejects.toThrow("at most 200 flags");
    await a.call(setFlag, { name: "flag0", value: 1 });
  });
});

describe("flag history", () => {
  it("stays bounded when several nodes write", async () => {
    const { mesh, a, b } = await twoPeers();
    await connect(mesh);
    for (let value = 1; value <= 25; value++) {
      await (value % 3 === 0 ? a : b).call(setFlag, { name, value });
      await mesh.clock.advance(1_000);
    }
    expect((await historyAt(a)).at(-1)).toEqual([16, 16, "replaced"]);
    await expect(a.call(undoFlag, { name, to: "15" })).rejects.toThrow("Revision 15 is not in the history");
  });

  it("undoes a change, a deletion and a creation", async () => {
    const { a } = await twoPeers();
    await a.call(setFlag, { name, value: 1 });
    expect(await a.call(undoFlag, { name })).toMatchObject({ revision: 2, definition: null });
    await expect(a.call(getFlag, { name })).rejects.toMatchObject({ code: "NOT_FOUND" });
    await a.call(setFlag, { name, value: "another type" });
    await a.call(deleteFlag, { name });
    await a.call(undoFlag, { name });
    expect(await valuesAt(a)).toEqual({ [name]: "another type" });
    await a.call(undoFlag, { name, to: "1" });
    expect(await valuesAt(a)).toEqual({ [name]: 1 });
  });

  it("checks an undo in a dry run, and changes nothing", async () => {
    const { mesh, a } = await twoPeers();
    const dryRun = { ...mesh.caller(), isDryRun: true } as const;
    await a.call(setFlag, { name, value: 1 });
    await expect(a.call(undoFlag, { name, to: "7" }, dryRun)).rejects.toMatchObject({ code: "NOT_FOUND" });
    await expect(a.call(undoFlag, { name }, dryRun)).rejects.toThrow(DryRunPassed);
    expect(await valuesAt(a)).toEqual({ [name]: 1 });
  });

  it("requires the right to delete for an undo that deletes a flag", async () => {
    const { mesh, a } = await twoPeers();
    mesh.grant("otto", [{ verbs: ["update"], resources: ["flags"] }]);
    await a.call(setFlag, { name, value: 1 });
    await expect(a.call(undoFlag, { name }, mesh.caller({ user: "otto" }))).rejects.toMatchObject({
      code: "PERMISSION_DENIED",
    });
  });
});

describe("after a partition", () => {
  it("the later of two changes wins everywhere, and the other can be restored", async () => {
    const { mesh, a, b } = await twoPeers();
    const lost = await a.call(setFlag, { name, value: 1 });
    await mesh.clock.advance(1_000);
    await b.call(setFlag, { name, value: 2 });
    await a.call(setFlag, { name: "other", value: true });
    await connect(mesh);
    for (const peer of [a, b]) {
      expect(await valuesAt(peer)).toEqual({ [name]: 2, other: true });
      expect(await historyAt(peer)).toEqual([
        [1, 2, "current"],
        [1, 1, "overruled"],
      ]);
    }
    const overruled = [a, b].map(({ events }) =>
      events.filter(({ type }) => type === "flags.change.overruled"),
    );
    expect(overruled).toMatchObject([[{ data: { name, revision: 1 } }], []]);
    await b.call(undoFlag, { name, to: lost.revisionId });
    expect(await valuesAt(b)).toMatchObject({ [name]: 1 });
  });
});

describeKind(flags, async () => {
  const mesh = new FlagsMesh();
  await mesh.add("a", "b");
  const flag = (value: number) => ({ name, type: "number" as const, value, description: "", overrides: [] });
  return { mesh, specs: [flag(1), flag(2), flag(3)] };
});

it("signs the flags that are up for review, so that new nodes accept them", async () => {
  const { mesh, a, b } = await twoPeers();
  mesh.grant("otto", mayWriteFlags);
  await a.call(setFlag, { name, value: 1 }, mesh.caller({ user: "otto" }));
  mesh.users.removeAsStolen("otto");
  await connect(mesh);
  expect(await a.call(listFlags, {})).toMatchObject({ items: [{ name }], needSigning: [name] });
  expect(await b.call(listFlags, {})).toMatchObject({ items: [], needSigning: [], unverified: [name] });
  expect(await a.call(signFlags, {})).toEqual({ signed: [name] });
  await mesh.clock.advance(1_000);
  expect(await b.call(listFlags, {})).toMatchObject({ items: [{ name, value: 1 }], unverified: [] });
});

it("notifies a watcher on another node only when its own values change", async () => {
  const { mesh, a, b } = await twoPeers();
  await connect(mesh);
  await a.call(setFlag, { name, value: 10 });
  await a.call(overrideFlag, { name, labels: "room=attic", value: 0 });
  await mesh.clock.advance(1_000);
  const query = { prefix: "watering." };
  const first = await b.call(watchFlags, query);
  expect(first.changes).toMatchObject([{ node: b.id, values: { [name]: 10 } }]);

  const next = b.begin(watchFlags, { ...query, cursor: first.cursor });
  await a.call(setFlag, { name: "other", value: 1 });
  await a.call(overrideFlag, { name, node: a.id, value: 5 });
  await mesh.describe("b", { labels: { room: "attic" } });
  const { changes, cursor } = await mesh.run(next);
  expect(changes.map(({ values }) => values)).toEqual([{ [name]: 0 }]);

  const last = b.begin(watchFlags, { ...query, cursor });
  await a.call(deleteFlag, { name });
  expect((await mesh.run(last)).changes.map(({ values }) => values)).toEqual([{}]);
});

it("restores flags from a backup, and maps overrides to the new node ids", async () => {
  const { mesh, a } = await twoPeers();
  const [part] = a.feature.backupParts ?? [];
  expect(await part?.save()).toBeUndefined();
  const definition = {
    type: "number",
    value: 1,
    description: "",
    overrides: [{ node: "old-node-id", value: 2 }],
  };
  const saved = { flags: [{ name, definition }], nodeNames: { "old-node-id": a.id } };
  const request = {
    calls: a,
    context: mesh.caller(),
    origin: { meshId: "", node: a.id },
    successorOf: successorsAmong({ all: () => [a.id], nameOf: (id) => id }),
  };

  const [difference] = (await part?.compare?.(part.schema.parse(saved), request))?.differences ?? [];
  if (difference !== undefined && "apply" in difference) await difference.apply();
  expect(await valuesAt(a)).toEqual({ [name]: 2 });
  expect(await part?.compare?.(await part.save(), request)).toEqual({ names: [name], differences: [] });
});

describe("the rights that name a flag", () => {
  it.each([
    ["end when it is deleted", {}, undefined],
    ["stay with a user who could delete it by its name alone", { names: [name] }, "ada"],
  ])("%s", async (_title, limit, exceptUser) => {
    const { a, mesh } = await twoPeers();
    mesh.grant("ada", [{ verbs: ["*"], resources: ["flags"], ...limit }]);
    await a.call(setFlag, { name, value: 5 });
    expect(mesh.endedGrants).toEqual([]);
    await a.call(deleteFlag, { name });
    expect(mesh.endedGrants).toEqual([{ name, exceptUser }]);
  });
});
