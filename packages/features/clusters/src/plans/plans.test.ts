import { describe, expect, it } from "vitest";
import { type PlannedNode, plannedNodeSchema } from "../contract/index.ts";
import { clusterMembers, clusterRecord, VERSION, waves } from "../testing/members.fixture.ts";
import { planAddition } from "./add-nodes.ts";
import { planCreation, planRestore } from "./create-cluster.ts";
import type { ClusterMember } from "./members.ts";
import { planDeletion, planRemoval } from "./remove-nodes.ts";
import { planUpgrade } from "./upgrade-cluster.ts";

const record = clusterRecord();
const newNodes = (spec: string): PlannedNode[] =>
  clusterMembers(spec).map((member) => plannedNodeSchema.parse({ ...member, reason: "", findings: [] }));

describe("a plan to create a cluster", () => {
  const plan = planCreation({
    record,
    nodes: newNodes("sssaa"),
    architectures: new Set(["arm64"]),
    timeFrom: ["node-1-0000", "node-2-0000"],
  });

  it("starts the servers one by one, then all agents together", () => {
    expect(waves(plan).slice(1)).toEqual([
      [1, 2, 3, 4, 5].map((n) => `prepare.pi-${n}`),
      [1, 2, 3, 4, 5].map((n) => `fetch.pi-${n}`),
      ["start.pi-1"],
      ["join.pi-2"],
      ["join.pi-3"],
      ["join.pi-4", "join.pi-5"],
    ]);
  });

  it("runs each step on its own node and contains no secrets", () => {
    for (const { id, node } of plan.steps.slice(1)) expect(node).toBe(`node-${id.at(-1)}-0000`);
    expect(JSON.stringify(plan)).not.toMatch(/token|K10|password/i);
  });

  it("rolls everything back when a step fails", () => {
    expect(plan.onFailure).toBe("undo");
  });
});

describe("a plan to restore a cluster", () => {
  const restore = (members: string, nodes: string) => {
    const planned = newNodes(nodes);
    return planRestore({
      record: { ...record, uid: "01KCWQ7M1V0000000000000001" },
      former: record,
      members: clusterMembers(members),
      nodes: planned,
      first: planned[0] as PlannedNode,
      saved: { id: "01KCWQ7M1V0000000000000002", madeAt: "2026-12-24T12:00:00.000Z" },
      timeFrom: [],
    });
  };

  it("verifies the backup, then removes the old cluster, then starts the new one", () => {
    expect(waves(restore("sa", "sa"))).toEqual([
      ["check"],
      ["remove.pi-2"],
      ["remove.pi-1"],
      ["enter"],
      ["prepare.pi-1", "prepare.pi-2"],
      ["fetch.pi-1", "fetch.pi-2"],
      ["restore.pi-1"],
      ["join.pi-2"],
    ]);
  });

  it("warns that replaced tokens return", () => {
    expect(restore("s", "s").remarks?.join()).toContain("pictl clusters rotate-tokens home");
  });

  it("names the old cluster's only node", () => {
    expect(restore("s", "s").remarks?.join()).toContain("removed from pi-1.");
  });

  it("is refused while a server of the old cluster is down", () => {
    expect(() => restore("sa.s", "s")).toThrow("pi-3 is down, and may still have cluster home installed");
    expect(restore("s.a", "s").steps).toHaveLength(6);
  });
});

describe("a plan to add nodes", () => {
  const add = (members: string, nodes: string, datastore: "sqlite" | "etcd") => {
    const planned = newNodes(`${"a".repeat(members.length)}${nodes}`).slice(members.length);
    return planAddition({
      record: clusterRecord({ datastore }),
      members: clusterMembers(members),
      nodes: planned,
      timeFrom: [],
      snapshot: "before-etcd",
    });
  };

  it("migrates a single server's data to etcd before another server joins", () => {
    const plan = add("sa", "ss", "sqlite");
    expect(waves(plan).slice(2)).toEqual([
      ["snapshot"],
      ["etcd.pi-1"],
      ["note"],
      ["join.pi-3"],
      ["join.pi-4"],
    ]);
    expect(plan.remarks[0]).toContain("cannot be undone");
  });

  it("does not migrate the data when only agents join", () => {
    expect(waves(add("s", "aa", "sqlite"))).toEqual([
      ["prepare.pi-2", "prepare.pi-3"],
      ["fetch.pi-2", "fetch.pi-3"],
      ["join.pi-2", "join.pi-3"],
    ]);
  });

  it("takes agents but no server while a server is down", () => {
    expect(() => add("ss.s", "s", "etcd")).toThrow("no new server while pi-3 is down");
    expect(() => add("ss.s", "a", "etcd")).not.toThrow();
  });

  it("needs a quorum of servers", () => {
    expect(() => add("s.ss", "a", "etcd")).toThrow("Only 1 of 3 servers");
  });
});

describe("a plan to remove a node", () => {
  const remove = (spec: string, name: string) => {
    const members = clusterMembers(spec);
    const leaving = members.find((it) => it.name === name) as ClusterMember;
    return planRemoval({ record, members, leaving, drainTimeoutMs: 1, deleteVolumes: false });
  };

  it("drains the node and deletes it from Kubernetes before removing K3s", () => {
    const plan = remove("sssa", "pi-1");
    expect(waves(plan)).toEqual([["drain.pi-1"], ["retire.pi-1"], ["forget.pi-1"], ["remove.pi-1"]]);
    expect(plan.steps.map(({ node }) => node)).toEqual([
      "node-2-0000",
      "node-1-0000",
      "node-2-0000",
      "node-1-0000",
    ]);
    expect(plan.remarks[0]).toContain("2 servers tolerate no failures");
  });

  it("skips the retire step for agents", () => {
    expect(waves(remove("sssa", "pi-4"))).toEqual([["drain.pi-4"], ["forget.pi-4"], ["remove.pi-4"]]);
  });

  it("only deletes the node from Kubernetes if it is down", () => {
    expect(waves(remove("s.a", "pi-2"))).toEqual([["forget.pi-2"]]);
    expect(waves(remove("ss.s", "pi-3"))).toEqual([["forget.pi-3"]]);
  });

  it.each([
    ["the last server", "sa", "pi-1", "only server"],
    ["a server that is needed for quorum", "ss.s", "pi-1", "would stop, because pi-3 is down"],
    ["any node while the cluster has no quorum", "s.ss", "pi-2", "Too few servers"],
  ])("is refused for %s", (_, spec, name, message) => {
    expect(() => remove(spec, name)).toThrow(message);
  });
});

describe("a plan to upgrade a cluster", () => {
  const upgrade = (members: ClusterMember[], to: string) =>
    planUpgrade({ record: clusterRecord({ version: "v1.36.1+k3s1" }), members, to, snapshot: "before" });

  it("upgrades servers one at a time, then agents in batches", () => {
    const plan = upgrade(clusterMembers(`sss${"a".repeat(10)}`, "v1.36.1+k3s1"), "v1.36.9+k3s1");
    const own = waves(plan).slice(1);
    expect(own.slice(0, 4)).toEqual([["snapshot"], ["upgrade.pi-1"], ["upgrade.pi-2"], ["upgrade.pi-3"]]);
    expect(own.slice(4).map(({ length }) => length)).toEqual([2, 2, 2, 2, 2, 1]);
    expect(own.at(-1)).toEqual(["note"]);
  });

  it("drains nodes through another server when the minor version changes", () => {
    const plan = upgrade(clusterMembers("sss", "v1.36.1+k3s1"), VERSION);
    const first = plan.steps.filter(({ id }) => id.endsWith("drain.pi-1") || id === "upgrade.pi-1");
    expect(first.map(({ id, node }) => `${id} at ${node}`)).toEqual([
      "drain.pi-1 at node-2-0000",
      "upgrade.pi-1 at node-1-0000",
      "undrain.pi-1 at node-2-0000",
    ]);
    expect(waves(upgrade(clusterMembers("s", "v1.36.1+k3s1"), VERSION))).toHaveLength(4);
  });

  it("upgrades only the nodes that an earlier upgrade missed", () => {
    const members = clusterMembers("saa", "v1.36.9+k3s1").map((it) =>
      it.name === "pi-3" ? { ...it, version: "v1.36.1+k3s1" } : it,
    );
    expect(waves(upgrade(members, "v1.36.9+k3s1")).flat()).toEqual([
      "fetch.pi-3",
      "snapshot",
      "upgrade.pi-3",
      "note",
    ]);
    expect(() => upgrade(clusterMembers("s", "v1.36.1+k3s1"), "v1.36.1+k3s1")).toThrow("already");
  });

  it("takes back an unfinished upgrade from its last node, without a snapshot", () => {
    const members = [
      ...clusterMembers("ss", "v1.36.9+k3s1"),
      ...clusterMembers("sss", "v1.36.1+k3s1").slice(2),
    ];
    expect(waves(upgrade(members, "v1.36.1+k3s1"))).toEqual([
      ["fetch.pi-1", "fetch.pi-2"],
      ["upgrade.pi-2"],
      ["upgrade.pi-1"],
    ]);
  });

  it("refuses to take a server back from a newer minor version", () => {
    expect(() => upgrade(clusterMembers("s", VERSION), "v1.36.1+k3s1")).toThrow(
      "cannot return to v1.36.1+k3s1",
    );
  });

  it("is refused if a server is down or a minor version is skipped", () => {
    expect(() => upgrade(clusterMembers("ss.s"), VERSION)).toThrow("pi-3 of cluster home is down");
    expect(() => upgrade(clusterMembers("s"), "v1.38.0+k3s1")).toThrow("upgrade to v1.37 first");
  });
});

describe("a plan to delete a cluster", () => {
  it("removes K3s from agents, then from servers, then deletes the record", () => {
    const plan = planDeletion({
      record,
      members: clusterMembers("sa.a"),
      self: "node-2-0000",
      selfName: "pi-2",
      deleteVolumes: false,
    });
    expect(waves(plan)).toEqual([["remove.pi-2"], ["remove.pi-1"], ["forget"]]);
    expect(plan.remarks[1]).toContain("Down: pi-3");
  });
});
