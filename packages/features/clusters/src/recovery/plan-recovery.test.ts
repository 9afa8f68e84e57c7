import { describe, expect, it } from "vitest";
import { loseCoordinator, momentsOf } from "../testing/coordinator-loss.fixture.ts";
import { clusterRecord, waves } from "../testing/members.fixture.ts";
import { type LiveServer, planRecovery } from "./plan-recovery.ts";

const HEALTHY = { hasQuorum: true };
const ORPHAN = { ...HEALTHY, seesOrphanedMember: true };
const MOVED = { formerAddress: "192.168.1.9" };

/** @param servers what is special about a, b, c and so on. By default, a server runs without a quorum. */
function plan(servers: readonly (Partial<LiveServer> | "down")[], from?: string) {
  const all = servers.map((special, index): LiveServer => {
    const [name, address] = ["abcde".charAt(index), `10.0.0.${index + 1}`];
    return {
      ...{ node: name, name, kubeName: name, address, formerAddress: address, appliedIndex: 100 },
      ...{ hasData: true, hasQuorum: false, seesOtherQuorum: false, isRemoved: false, isUnfinished: false },
      seesOrphanedMember: false,
      ...(special === "down" ? {} : special),
    };
  });
  const lost = all.filter((_, index) => servers[index] === "down");
  const live = all.filter((server) => !lost.includes(server));
  return planRecovery({ record: clusterRecord(), live, lost, from, copy: "before-recovery-1" });
}

const order = (...args: Parameters<typeof plan>) => waves(plan(...args)).join(" ");

describe("the plan of a recovery", () => {
  it("copies the survivor's data before it resets etcd", () => {
    expect(order(["down", "down", {}])).toBe("confirm-outage.c copy-etcd.c reset-etcd.c resume-server.c");
  });

  it("stops all servers before the reset, and joins them in turn", () => {
    expect(order([MOVED, MOVED, MOVED])).toContain(
      "stop-server.b stop-server.c reset-etcd.a resume-server.a clear-etcd.b resume-server.b clear-etcd.c",
    );
  });

  it("removes both members of a swapped pair before either joins again", () => {
    expect(order([HEALTHY, HEALTHY, HEALTHY, MOVED, MOVED])).toMatch(
      /^hold.*remove-member.d .*remove-member.e .*clear-etcd.d/,
    );
  });

  it.each([MOVED, { isRemoved: true }, { hasData: false }, { isUnfinished: true }])(
    "joins a server with %o to the quorum",
    (c) => {
      expect(order([HEALTHY, HEALTHY, c])).toBe(
        "hold-server.c remove-member.c stop-server.c clear-etcd.c resume-server.c",
      );
    },
  );

  it("keeps the data of a server that came up after an earlier recovery gave up", () => {
    expect(order([HEALTHY, { ...HEALTHY, isUnfinished: true }])).toBe("resume-server.b");
  });

  it("resets an only member that still answers after its address has changed", () => {
    expect(order([{ ...HEALTHY, ...MOVED }])).toBe("copy-etcd.a reset-etcd.a resume-server.a");
  });

  it("resets for a member without a Node, after stopping the rest of the quorum", () => {
    expect(order([ORPHAN, ORPHAN, { appliedIndex: 101 }])).toMatch(
      /^stop-server.b copy-etcd.a stop-server.c reset-etcd.a/,
    );
  });

  it("keeps the newest data", () => {
    expect(order([{ appliedIndex: null }, {}, { appliedIndex: 101 }])).toContain("reset-etcd.c");
  });

  it("warns when the user chooses older data", () => {
    expect(plan([{}, { appliedIndex: 101 }], "a").remarks).toContain("b has newer data than a.");
  });

  it.each<[string, Parameters<typeof plan>, RegExp]>([
    ["a healthy cluster", [[HEALTHY, HEALTHY, HEALTHY]], /needs no recovery/],
    ["an extra member that only one server sees", [[ORPHAN, HEALTHY]], /needs no recovery/],
    ["one lost server of three", [[HEALTHY, HEALTHY, "down"]], /still has a quorum: start c/],
    ["a quorum on machines whose peers are down", [[{ seesOtherQuorum: true }, "down", "down"]], /split/],
    ["a survivor without data", [[{ hasData: false }, "down", "down"]], /clusters restore/],
    ["a survivor that etcd had removed", [[{ isRemoved: true }, "down"]], /clusters restore/],
    ["a source that is down", [[{}, "down"], "b"], /from.*such as a/],
  ])("is refused for %s", (_case, args, message) => {
    expect(() => plan(...args)).toThrow(message);
  });
});

describe.each([
  ["a reset", plan([MOVED, MOVED, "down"])],
  ["a quorum", plan([HEALTHY, HEALTHY, MOVED])],
])("a recovery with %s", (_kind, recovery) => {
  it.each(momentsOf(recovery))("survives a coordinator that is killed at %s", async (at) => {
    await expect(loseCoordinator(recovery, { at })).resolves.toBeUndefined();
  });
});
