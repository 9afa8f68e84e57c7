import { successorsAmong } from "@pi-controller/feature/backup";
import { describe, expect, it, vi } from "vitest";
import {
  deleteFlag,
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
import { digestOf, HISTORY_LENGTH, keyOf, revisionsCollection } from "./revision.ts";
import { FlagsMesh, type FlagsPeer } from "./testing/flags.fixture.ts";

const name = "watering.minutes";
const mayWriteFlags = [{ verbs: ["*" as const], resources: ["flags"] }];

const valuesAt = async (peer: FlagsPeer) => (await peer.call(getFlagValues, {})).values;
const recordsAt = (peer: FlagsPeer) => peer.documents.mesh.collection(revisionsCollection);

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

/** Only `a` has accepted the flag's two revisions. The second one adds an override for `b`. */
async function withLapsedFlag(): ReturnType<typeof twoPeers> {
  const { mesh, a, b } = await twoPeers();
  mesh.grant("otto", mayWriteFlags);
  await a.call(setFlag, { name, value: 1 }, mesh.caller({ user: "otto" }));
  await a.call(overrideFlag, { name, labels: "room=garden", value: 2 }, mesh.caller({ user: "otto" }));
  mesh.grant("otto", []);
  await connect(mesh);
  return { mesh, a, b };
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
    expect(recordsAt(a).all()).toHaveLength(HISTORY_LENGTH);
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

  it("the side with more changes wins", async () => {
    const { mesh, a, b } = await twoPeers();
    await a.call(setFlag, { name, value: 1 });
    await a.call(setFlag, { name, value: 2 });
    await mesh.clock.advance(1_000);
    await b.call(setFlag, { name, value: 3 });
    await connect(mesh);
    await b.call(undoFlag, { name, to: "1" });
    expect(await historyAt(b)).toEqual([
      [3, 1, "current"],
      [2, 2, "replaced"],
      [1, 3, "overruled"],
      [1, 1, "replaced"],
    ]);
  });
});

describe("flag revisions", () => {
  it("are ignored if they were altered, or signed without the required right", async () => {
    const { mesh, a } = await twoPeers();
    await a.call(setFlag, { name, value: 1 });
    const [record = { text: "", signature: "" }] = recordsAt(a).all();
    const content = { ...JSON.parse(record.text), number: 2 ** 52, definition: null };
    const text = JSON.stringify(content);
    mesh.grant("nemo", []);
    const unauthorized = { text, signature: `nemo/${digestOf({ text })}` };
    await mesh.run(
      Promise.all([
        recordsAt(a).put(keyOf(content), unauthorized),
        recordsAt(a).put(keyOf({ ...content, number: 2 }), {
          ...record,
          text: JSON.stringify({ ...content, number: 2 }),
        }),
        recordsAt(a).put("malformed", { text: "{", signature: "" }),
      ]),
    );
    expect(await a.call(listFlags, {})).toMatchObject({ items: [{ value: 1 }], unverified: [name] });
    expect(await a.call(setFlag, { name, value: 2, force: true })).toMatchObject({ revision: 3 });
    expect(await a.call(listFlags, {})).toMatchObject({ unverified: [] });
  });

  it("block unforced changes on a new node that cannot verify them", async () => {
    const { mesh, a, b } = await withLapsedFlag();
    for (const change of [() => b.call(setFlag, { name, value: 3 }), () => b.call(deleteFlag, { name })]) {
      await expect(change()).rejects.toThrow("cannot verify the last change");
    }
    await b.call(setFlag, { name, value: 3, force: true });
    await mesh.clock.advance(1_000);
    expect(await historyAt(a)).toEqual([
      [3, 3, "current"],
      [2, 1, "replaced"],
      [1, 1, "replaced"],
    ]);
    await a.call(undoFlag, { name });
    await mesh.clock.advance(1_000);
    expect(await valuesAt(b)).toEqual({ [name]: 2 });
  });

  it("stay in other nodes' history until they age out, even if a new node rejects them", async () => {
    const { mesh, a, b } = await withLapsedFlag();
    await a.call(signFlags, {});
    await mesh.clock.advance(1_000);
    await b.call(setFlag, { name, value: 4 });
    await mesh.clock.advance(1_000);
    expect(await historyAt(a)).toHaveLength(3);
    for (let value = 5; value <= 12; value++) await b.call(setFlag, { name, value });
    expect(recordsAt(b).all()).toHaveLength(HISTORY_LENGTH);
  });

  it("are not rechecked after a rejection until users or rights change", async () => {
    const { mesh, b } = await withLapsedFlag();
    const onChange = vi.fn();
    b.feature.observe(onChange);
    await mesh.clock.advance(30_000);
    expect(onChange).not.toHaveBeenCalled();
    mesh.grant("otto", mayWriteFlags);
    await mesh.clock.advance(1_000);
    expect(onChange).toHaveBeenCalled();
  });

  it("are accepted once the node learns that their author has the right", async () => {
    const { mesh, a, b } = await twoPeers();
    mesh.grant("otto", mayWriteFlags);
    await a.call(setFlag, { name, value: 1 }, mesh.caller({ user: "otto" }));
    mesh.grant("otto", []);
    await connect(mesh);
    expect(await valuesAt(b)).toEqual({});
    mesh.grant("otto", mayWriteFlags);
    expect(await valuesAt(b)).toEqual({ [name]: 1 });
  });

  it("with lapsed signatures stay valid on old nodes, and can be re-signed for new ones", async () => {
    const { mesh, a, b } = await twoPeers();
    mesh.grant("otto", mayWriteFlags);
    await a.call(setFlag, { name, value: 1 }, mesh.caller({ user: "otto" }));
    await a.call(setFlag, { name: "gone", value: 1 });
    await a.call(deleteFlag, { name: "gone" }, mesh.caller({ user: "otto" }));
    mesh.grant("otto", []);
    await connect(mesh);
    expect(await a.call(listFlags, {})).toMatchObject({ items: [{ name }], needSigning: ["gone", name] });
    expect(await b.call(listFlags, {})).toMatchObject({ needSigning: [], unverified: ["gone", name] });
    expect(await a.call(signFlags, {})).toEqual({ signed: ["gone", name] });
    await mesh.clock.advance(1_000);
    expect(await b.call(listFlags, {})).toMatchObject({ items: [{ name, value: 1 }], unverified: [] });
  });
});

describe("the signed records of flags", () => {
  const recordsOf = async (peer: FlagsPeer) => (await peer.feature.signedRecords?.[0]?.list()) ?? [];

  it("ask only for the latest revision to be renewed", async () => {
    const { a, b } = await withLapsedFlag();
    for (const peer of [a, b]) {
      expect((await recordsOf(peer)).filter(({ isObsolete }) => !isObsolete)).toMatchObject([
        { description: `Flag ${name} = 1 (revision 2)`, problem: "right-lost" },
      ]);
    }
  });

  it("delete the flag only through its current revision", async () => {
    const { mesh, a } = await withLapsedFlag();
    const [earlier, current] = await recordsOf(a);
    expect(earlier?.remove).toBeUndefined();
    await mesh.run(Promise.resolve(current?.remove?.(mesh.caller())));
    expect(await valuesAt(a)).toEqual({});
  });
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
