import { describe, expect, it } from "vitest";
import type { DataSet } from "./data-sets.ts";
import type { StoredBackup } from "./port.ts";
import { planRestore } from "./restore-plan.ts";

const cluster = {
  id: "home",
  uid: "uid",
  nodes: ["a", "b", "c"].map((node) => ({
    node,
    kubeName: `pi-${node}`,
    role: node === "a" ? ("server" as const) : ("agent" as const),
  })),
};
const policy = { enabled: true, keeper: null, target: null, everyHours: 24, keep: 14 };
const common = { deployment: "kuma", cluster, revision: 1, policy };
const volumes: DataSet = {
  ...{ ...common, kind: "volumes", name: "files", title: "volumes of web", node: "b" },
  ...{ spec: { key: "web" }, allowedNodes: null },
};
const objects: DataSet = {
  ...{ ...common, kind: "objects", name: "objects", title: "objects in home", node: "a", partitions: [0] },
};
const backup = (id: string, keeper = "a"): StoredBackup => ({
  ...{ id, keeper, at: "yesterday", bytes: 1, revision: 1, target: null, testedAt: null, repository: "r" },
});
const BACKUPS: Record<string, StoredBackup[]> = {
  files: [backup("222222222222"), backup("111111111111")],
  objects: [backup("333333333333", "c")],
  reapplied: [{ ...backup("666666666666"), revision: 3 }, backup("555555555555")],
  shrunk: [backup("999999999990"), backup("888888888888"), { ...backup("777777777777"), bytes: 5 }],
  emptied: [{ ...backup("bbbbbbbbbbbb"), lastGood: "aaaaaaaaaaaa" }, backup("aaaaaaaaaaaa")],
  found: [backup("444444444444", "c"), backup("444444444444", "b")],
};

function plan(dataSets: DataSet[], request: object = {}, down: string[] = []) {
  const components = {
    newId: () => "id",
    nodes: { isAlive: (node: string) => !down.includes(node), nameOf: (node: string) => `pi-${node}` },
    repositories: { backupsOf: (name: string) => BACKUPS[name] ?? [] },
  };
  return planRestore(components, dataSets, { id: "kuma", replaceObjects: false, ...request });
}

describe("a restore's plan", () => {
  it("takes the newest backup of everything, and leaves the volumes on their node", () => {
    expect(plan([volumes, objects]).steps).toMatchObject([
      { node: "b", input: { snapshot: "222222222222" } },
      { node: "a", input: { kubeName: "pi-b" }, after: ["restore.files"] },
      { node: "a", input: { snapshot: "333333333333", replace: false } },
    ]);
  });

  it("restores only the backup that the user names", () => {
    expect(plan([volumes, objects], { backup: "11111111" }).steps).toMatchObject([
      { input: { snapshot: "111111111111" } },
      { id: "mount.files" },
    ]);
  });

  it.each([
    ["follows a deletion of the data", { name: "reapplied", erasedIn: 2 }, "were deleted. Use --backup 5555"],
    ["has lost most of the data", { name: "shrunk" }, "an earlier one. Use --backup 7777"],
    ["lacks one volume's data", { name: "emptied" }, "an earlier one. Use --backup aaaa"],
  ])("asks for a choice if the newest backup %s", (_, changes, message) => {
    expect(() => plan([{ ...volumes, ...changes }])).toThrow(message);
  });

  it.each([
    ["the user names it", { name: "shrunk" }, { backup: "99999999" }],
    ["the deletion kept the data", { name: "reapplied" }, {}],
    ["none was made since the deletion", { name: "files", erasedIn: 2 }, {}],
    ["the larger one is past its retention", { name: "shrunk", policy: { ...policy, keep: 1 } }, {}],
  ])("takes the newest backup if %s", (_, changes, request) => {
    expect(plan([{ ...volumes, ...changes }], request).steps[0]).toMatchObject({
      input: { snapshot: BACKUPS[changes.name]?.[0]?.id },
    });
  });

  it("replaces a node that is down with one that does not keep the backups", () => {
    expect(plan([volumes], {}, ["b"]).steps[0]?.node).toBe("c");
  });

  it("uses the keeper if no other node may run the function", () => {
    expect(plan([{ ...volumes, allowedNodes: ["pi-a", "pi-b"] }], {}, ["b"]).steps[0]?.node).toBe("a");
  });

  it("takes a backup from the node that has found it, while its first keeper is down", () => {
    expect(plan([{ ...objects, name: "found" }], {}, ["c"]).steps).toMatchObject([
      { input: { keeper: "b" } },
    ]);
  });

  it("says which data has no backup", () => {
    expect(plan([volumes, { ...objects, name: "new" }]).remarks.join()).toContain(
      "objects in home have no backup",
    );
  });

  it.each([
    ["an unknown backup", [volumes], { backup: "99999999" }, [], "has no backup 99999999"],
    ["a keeper that is down", [objects], {}, ["c"], "is on pi-c, which is down"],
    ["a cluster without a live server", [objects], {}, ["a"], "All servers of cluster home are down"],
    ["a node outside the cluster", [volumes], { node: "x" }, ["b"], "only be restored on pi-a, pi-c"],
  ])("refuses %s", (_, dataSets, request, down, message) => {
    expect(() => plan(dataSets, request, down)).toThrow(message);
  });
});
