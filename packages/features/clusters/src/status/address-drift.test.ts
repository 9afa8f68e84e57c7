import { describe, expect, it } from "vitest";
import type { KubeNodeRecord } from "../records.ts";
import { pi } from "../testing/facts.fixture.ts";
import { addressDrift } from "./address-drift.ts";

const MOVED = { address: "192.0.2.9" };
const RECOVER = "run pictl clusters recover home";

function driftOf(record: Partial<KubeNodeRecord>, etcd: object): Promise<string | undefined> {
  const address = "198.51.100.9";
  const addresses = [{ interface: "eth0", address, prefixLength: 24, isWireless: false }];
  return addressDrift(
    { address, cluster: { id: "home" }, ...record } as KubeNodeRecord,
    { ...pi(), addresses, defaultRoute: "eth0", k3s: { ...pi().k3s, role: "server", state: "stopped" } },
    { inspectEtcdFiles: async () => ({ hasData: true, isRemoved: false, appliedIndex: 1, ...etcd }) },
  );
}

describe("a server's drift", () => {
  it.each([
    ["a new address", MOVED, {}],
    ["its removal from etcd", {}, { isRemoved: true }],
    ["an unfinished recovery", { recovery: "held" as const }, {}],
  ])("names the recovery after %s", async (_case, record, etcd) => {
    expect(await driftOf(record, etcd)).toContain(RECOVER);
  });

  it("asks nothing of the user for a new address on SQLite", async () => {
    expect(await driftOf(MOVED, { hasData: false })).toContain("about to restart");
  });

  it("names the chosen interface when that has no address", async () => {
    expect(await driftOf({ interface: "eth1" }, {})).toContain("no IPv4 address on eth1");
  });
});
