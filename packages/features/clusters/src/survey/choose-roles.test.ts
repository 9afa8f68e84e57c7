import { describe, expect, it } from "vitest";
import { candidates, nvme, pi } from "../testing/facts.fixture.ts";
import { type Candidate, chooseRoles } from "./choose-roles.ts";

const GIBIBYTE = 1024 ** 3;

function serversAmong(nodes: readonly Candidate[]): string[] {
  const { roles } = chooseRoles(nodes);
  return nodes.filter(({ node }) => roles.get(node)?.role === "server").map(({ name }) => name);
}

describe("choosing node roles", () => {
  it("picks one SQLite server if the nodes have SD cards, and explains why", () => {
    const { datastore, roles } = chooseRoles(candidates("abc", () => pi()));
    expect(datastore).toBe("sqlite");
    expect([...roles.values()].map(({ role }) => role)).toEqual(["server", "agent", "agent"]);
    expect(roles.get("node-a-0000")?.reason).toBe(
      "8 GB of memory and an SD card: the best available for the cluster's data",
    );
    expect(roles.get("node-b-0000")?.reason).toContain("would wear out its SD card");
  });

  it("picks three etcd servers given three fast disks, and five in a large cluster", () => {
    const onFast = (fast: string) => (name: string) => pi(fast.includes(name) ? { disk: nvme } : {});
    expect(serversAmong(candidates("abcd", onFast("bcd")))).toEqual(["pi-b", "pi-c", "pi-d"]);
    expect(chooseRoles(candidates("abcd", onFast("bcd"))).datastore).toBe("etcd");
    expect(serversAmong(candidates("abcd", onFast("bc")))).toEqual(["pi-b"]);
    expect(serversAmong(candidates("abcdefg", onFast("abcdefg")))).toHaveLength(3);
    expect(serversAmong(candidates("abcdefghij", onFast("abcdefg")))).toHaveLength(5);
  });

  it("prefers a server with enough memory to one with a better disk", () => {
    const small = pi({ memoryBytes: 0.9 * GIBIBYTE, disk: nvme });
    expect(serversAmong(candidates("ab", (name) => (name === "a" ? small : pi())))).toEqual(["pi-b"]);
    const slow = pi({ disk: { type: "nvme", syncMs: 40 } });
    expect(serversAmong(candidates("abc", () => slow))).toEqual(["pi-a"]);
  });

  it("picks three servers among Pi 4s with USB SSDs", () => {
    expect(serversAmong(candidates("abc", () => pi({ disk: { type: "usb", syncMs: 3 } })))).toHaveLength(3);
  });

  it.each([35, null])("picks one server among USB disks whose writes take %s ms", (syncMs) => {
    expect(serversAmong(candidates("abc", () => pi({ disk: { type: "usb", syncMs } })))).toHaveLength(1);
  });

  it("prefers an SD card to a much slower USB stick", () => {
    const stick = pi({ disk: { type: "usb", syncMs: 200 } });
    expect(serversAmong(candidates("ab", (name) => (name === "a" ? stick : pi())))).toEqual(["pi-b"]);
  });

  it("keeps the roles that the user chose and assigns the rest", () => {
    const [a, b, c] = candidates("abc", () => pi({ disk: nvme })) as [Candidate, Candidate, Candidate];
    const chosen = [a, { ...b, role: "server" as const }, c];
    expect(serversAmong(chosen)).toEqual(["pi-b"]);
    expect(chooseRoles(chosen).roles.get(b.node)?.reason).toBe("Chosen by you");
    expect(serversAmong([{ ...a, role: "agent" }, b, c])).toEqual(["pi-b"]);
    expect(serversAmong([{ ...a, role: "agent" }])).toEqual([]);
  });

  it("does not depend on the order of the nodes", () => {
    const nodes = candidates("cab", () => pi());
    expect(serversAmong(nodes)).toEqual(["pi-a"]);
    expect(serversAmong(nodes.toReversed())).toEqual(["pi-a"]);
  });
});
