import type { RootClientFactory } from "@pi-controller/hosts";
import { silentLogger } from "@pi-controller/runtime";
import { describe, expect, it, vi } from "vitest";
import { firewallActions } from "./index.ts";

const rules = { settings: { ports: ["443/tcp"], nodePorts: false }, openings: [], pods: [] };

describe("a node that has left its mesh", () => {
  it.each([
    ["removes its firewall", { kept: rules, trying: null }, 1],
    ["removes a firewall that is on trial", { kept: null, trying: { rules } }, 1],
    [
      "does not ask the root helper to remove a firewall that it does not have",
      { kept: null, trying: null },
      0,
    ],
  ])("%s", async (_title, state, removals) => {
    const host = { firewall: async () => state, clusterFilter: async () => null, removeFirewall: vi.fn() };
    await firewallActions.cleanUp((() => host) as unknown as RootClientFactory, silentLogger);
    expect(host.removeFirewall).toHaveBeenCalledTimes(removals);
  });

  it("removes the cluster filter", async () => {
    const host = {
      firewall: async () => ({ kept: null, trying: null }),
      clusterFilter: async () => ({ ports: [], cluster: [] }),
      removeClusterFilter: vi.fn(),
    };
    await firewallActions.cleanUp((() => host) as unknown as RootClientFactory, silentLogger);
    expect(host.removeClusterFilter).toHaveBeenCalledOnce();
  });
});
