import { describe, expect, it } from "vitest";
import { TargetWatch, type WatchedTarget } from "./target-watch.ts";

/** Node `a` has a target with the backup `first`, and `b` and `c` watch it. */
function setUp() {
  const target: WatchedTarget = { id: "nas", node: "a", place: "nas.local/backups", copies: ["first"] };
  const mesh = { members: ["a", "b", "c"], down: [] as string[], targets: [target], newestBackup: "first" };
  const reports: string[] = [];
  let nowMs = 0;
  const watches = ["b", "c"].map(
    (self) =>
      new TargetWatch({
        clock: { monotonic: () => nowMs },
        nodes: {
          self,
          all: () => mesh.members,
          isAlive: (node) => !mesh.down.includes(node),
          nameOf: (node) => (mesh.members.includes(node) ? `pi-${node}` : node),
        },
        onCopyFailed: (_target, problem) => void reports.push(problem),
      }),
  );
  function after(hours: number, changes: Partial<typeof mesh> = {}): void {
    nowMs += hours * 3_600_000;
    Object.assign(mesh, changes);
    for (const watch of watches) watch.check(mesh.targets, mesh.newestBackup);
  }
  after(0);
  const problems = (targets = mesh.targets) => watches.map((watch) => watch.problem(targets));
  return { after, problems, reports, target };
}

describe("a target whose node is down", () => {
  it("is reported once, when it has missed a backup", () => {
    const { after, reports } = setUp();
    after(5, { down: ["a"] });
    expect(reports).toEqual([]);
    after(1, { newestBackup: "second" });
    after(24, { newestBackup: "third" });
    expect(reports).toEqual([
      "pi-a is down, so nas.local/backups lacks the newest backup. Start that node, or add the target on another one",
    ]);
  });

  it("is not reported if the node is back within an hour", () => {
    const { after, reports } = setUp();
    after(0.9, { down: ["a"], newestBackup: "second" });
    after(0.2, { down: [] });
    expect(reports).toEqual([]);
  });

  it("is reported again in the node's next outage", () => {
    const { after, reports } = setUp();
    after(2, { down: ["a"], newestBackup: "second" });
    after(1, { down: [] });
    after(2, { down: ["a"] });
    expect(reports).toHaveLength(2);
  });
});

describe("a target whose node was removed", () => {
  const removal = { members: ["b", "c"], targets: [] };
  const problem =
    "pi-a was removed from the mesh, so nas.local/backups gets no more backups. Add the target on another node";

  it("is reported once, and is a problem on every node for a week", () => {
    const { after, problems, reports } = setUp();
    after(0, removal);
    after(6 * 24);
    expect([reports, problems()]).toEqual([[problem], [problem, problem]]);
    after(24);
    expect(problems()).toEqual([null, null]);
  });

  it("is no longer a problem once another node has it", () => {
    const { after, problems, target } = setUp();
    after(0, removal);
    after(1, { targets: [{ ...target, id: "again", node: "b" }] });
    expect(problems()).toEqual([null, null]);
  });

  it("stops being a problem without waiting for the next check", () => {
    const { after, problems, target } = setUp();
    after(0, removal);
    expect(problems([{ ...target, node: "b" }])).toEqual([null, null]);
  });

  it("is not reported if the user deleted it first", () => {
    const { after, problems, reports } = setUp();
    after(0, { targets: [] });
    after(1, removal);
    expect([reports, problems()]).toEqual([[], [null, null]]);
  });
});
