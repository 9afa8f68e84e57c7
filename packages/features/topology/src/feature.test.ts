import type { CallContext, ProcedureDefinition } from "@pi-controller/procedures";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { type Access, type Labels, type MembershipState, MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import type * as z from "zod";
import { getRing, getTopology, lookUpKey, watchTopology } from "./contract/index.ts";
import { type TopologyContext, topologyFeature } from "./feature.ts";

const node = (name: string, labels: Labels = {}, kind = "peer") => ({
  id: `node-${name}-000`,
  name,
  labels,
  kind,
  apiUrls: [],
});
const flag = (name: string, value: unknown) => ({ name, type: "number", value, overrides: [], revision: 1 });

function peer() {
  const clock = new VirtualClock();
  const listeners = new Map<() => void, string>();
  const state = {
    nodes: [
      node("a"),
      node("b", { role: "cache" }),
      node("c", { role: "cache" }),
      node("d"),
      node("e", {}, "manual"),
    ],
    liveness: "alive" as MembershipState,
    locks: [{ name: "door", holder: "ada", token: 7, expiresInMs: 900 }],
    hasMajority: true,
    flags: [flag("minutes", 10)],
  };
  const observer = (source: string) => (listener: () => void) => {
    const entry = () => listener();
    listeners.set(entry, source);
    return () => void listeners.delete(entry);
  };
  const context = {
    clock,
    roster: { all: () => state.nodes, observe: observer("nodes") },
    membership: { nameOf: (id: string) => id, stateOf: () => state.liveness, observe: observer("liveness") },
    documents: { mesh: { collection: () => ({ observe: observer("announcements") }) } },
  } as unknown as TopologyContext;
  const listLocks = async () => {
    if (!state.hasMajority) throw new MeshError("UNAVAILABLE", "Only 1 of 3 lock voters answered");
    return state.locks;
  };
  const { procedures = [] } = topologyFeature(context, {
    locks: { list: listLocks, observe: observer("locks") },
    flags: { list: async () => state.flags, observe: observer("flags") },
  });
  return {
    clock,
    listeners,
    state,
    change: (update: Partial<typeof state>): void => {
      Object.assign(state, update);
      for (const [listener, source] of listeners) if (source in update) listener();
    },
    call: async <Input extends z.ZodObject, Output extends z.ZodType>(
      definition: ProcedureDefinition<Input, Output>,
      input: z.input<Input>,
      hidden: readonly string[] = [],
    ): Promise<z.output<Output>> => {
      const refusal = ({ resource }: Access) => (hidden.includes(resource) ? "No permission" : undefined);
      const implementation = procedures.find((each) => each.definition.name === definition.name);
      const call = { requester: { refusal } } as CallContext;
      return definition.output.parse(await implementation?.run(definition.input.parse(input), call));
    },
  };
}

describe("the ring", () => {
  it("is the same on peers with the same members, regardless of their states", async () => {
    const [one, other] = [peer(), peer()];
    other.change({ nodes: one.state.nodes.toReversed(), liveness: "dead" });
    const { owners, version } = await one.call(lookUpKey, { key: "sensor" });
    expect(owners).toHaveLength(3);
    expect(await other.call(lookUpKey, { key: "sensor" })).toEqual({
      version,
      owners: owners.map((owner) => ({ ...owner, state: "dead" })),
    });
  });

  it("contains the nodes that run a peer and match the selector", async () => {
    const { call } = peer();
    expect((await call(getRing, {})).members).toHaveLength(4);
    expect((await call(lookUpKey, { key: "k", labels: "role=cache" })).owners).toHaveLength(2);
    await expect(call(getRing, { labels: "a!=b" })).rejects.toThrow("labels: must be key=value");
  });

  it("takes weights from a label, and the replication factor from a flag or the request", async () => {
    const { call, change } = peer();
    const before = await call(getRing, {});
    const nodes = [
      node("a", { "ring-weight": "2.5" }),
      node("b", { "ring-weight": "0" }),
      node("c"),
      node("d"),
    ];
    change({ nodes, flags: [flag("ring.replicas", 1)] });
    const ring = await call(getRing, {});
    expect(ring).toMatchObject({ replicas: 1, problems: [] });
    expect(ring.members.map(({ virtualNodes }) => virtualNodes)).toEqual([2_560, 0, 1_024, 1_024]);
    expect(ring.members[1]?.share).toBe(0);
    expect(ring.version).not.toBe(before.version);
    expect((await call(lookUpKey, { key: "k", replicas: 2 })).owners).toHaveLength(2);
  });

  it("reports invalid settings, and uses the defaults", async () => {
    const { call, change } = peer();
    change({ nodes: [node("a", { "ring-weight": "1e9" })], flags: [flag("ring.replicas", 0)] });
    expect(await call(getRing, {})).toMatchObject({
      replicas: 3,
      members: [{ weight: 1, share: 1 }],
      problems: [
        "The label ring-weight of a must be a number from 0 to 8",
        "The flag ring.replicas must be a whole number from 1 to 16",
      ],
    });
  });
});

describe("the snapshot", () => {
  it("keeps its version while a lease is renewed", async () => {
    const { call, change } = peer();
    const before = await call(getTopology, {});
    change({ locks: [{ name: "door", holder: "ada", token: 7, expiresInMs: 10_000 }] });
    expect(await call(getTopology, {})).toEqual(before);
    change({ locks: [] });
    expect((await call(getTopology, {})).version).not.toBe(before.version);
  });

  it("reports the locks as unknown while there is no majority", async () => {
    const { call, change } = peer();
    const { cursor } = await call(watchTopology, {});
    change({ hasMajority: false });
    const unknown = { locks: null, unknown: ["locks"] };
    expect(await call(getTopology, {})).toMatchObject({ ...unknown, flags: [{ name: "minutes" }] });
    expect(await call(getTopology, {}, ["locks"])).toMatchObject({ locks: null, unknown: [] });
    const during = await call(watchTopology, { cursor });
    expect(during.changes).toMatchObject([unknown]);
    change({ hasMajority: true });
    const after = await call(watchTopology, { cursor: during.cursor });
    expect(after.changes).toMatchObject([{ locks: [{ name: "door" }], unknown: [] }]);
  });

  it("hides what the user may not list, even from its version and stream", async () => {
    const { call, change, clock } = peer();
    const hidden = ["nodes", "locks", "flags"];
    const snapshot = await call(getTopology, {}, hidden);
    expect(snapshot).toMatchObject({ nodes: null, ring: null, locks: null, flags: null });
    const { cursor } = await call(watchTopology, {}, hidden);
    const next = call(watchTopology, { cursor }, hidden);
    change({ nodes: [], locks: [], flags: [] });
    await clock.advance(5_000);
    expect((await next).changes).toEqual([]);
    expect(await call(getTopology, {}, hidden)).toEqual(snapshot);
  });
});

describe("the stream", () => {
  it.each([
    [{ locks: [] }, ["locks"]],
    [{ flags: [] }, ["flags"]],
    [{ liveness: "suspect" as const }, ["nodes"]],
    [{ nodes: [node("a")] }, ["nodes", "ring"]],
  ])("starts with the snapshot, and after %j sends only %j", async (update, sections) => {
    const { call, change, clock, listeners } = peer();
    const { changes, cursor } = await call(watchTopology, {});
    expect(changes).toEqual([await call(getTopology, {})]);
    const next = call(watchTopology, { cursor });
    await clock.advance(1_000);
    change(update);
    const [changed] = (await next).changes;
    expect(Object.keys(changed ?? {})).toEqual(["version", ...sections]);
    expect({ ...changes[0], ...changed }).toEqual(await call(getTopology, {}));
    expect([listeners.size, clock.pendingTimers]).toEqual([0, 0]);
  });
});
