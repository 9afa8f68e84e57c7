import { hostActions } from "@pi-controller/hosts";
import { type ContractSuite, refusal, WITHIN_MS } from "@pi-controller/hosts/testing";
import { expect, it } from "vitest";
import type { FirewallRules } from "../contract/rules.ts";
import { firewallActions } from "./index.ts";

const FIREWALL_TRACES = [
  "/etc/systemd/system/pi-controller-firewall.service",
  "/etc/systemd/system/pi-controller-firewall-trial.service",
  "/etc/systemd/system/multi-user.target.wants/pi-controller-firewall.service",
  "/var/lib/pi-controller-firewall",
  "/run/pi-controller-firewall",
];
const FILTER_TRACES = [
  "/etc/systemd/system/pi-controller-cluster-filter.service",
  "/var/lib/pi-controller-cluster-filter",
];

const rulesWith = (port: string): FirewallRules => ({
  settings: { ports: [port], nodePorts: false },
  openings: [
    { what: "SSH", protocol: "tcp", ports: [22, 22], from: null },
    { what: "Another node", protocol: "udp", ports: [8_472, 8_472], from: ["192.168.1.7", "fd00::7"] },
    { what: "Virtual address", protocol: "vrrp", ports: null, from: ["192.168.1.7"] },
  ],
  pods: ["10.42.0.0/16"],
});

export const contractSuite: ContractSuite = (machine) => {
  const host = machine.rootClient(firewallActions);

  it("stores the cluster filter for the next boot, and leaves the firewall off", async () => {
    const filter = {
      ports: [{ protocol: "tcp" as const, port: 30_080, from: [] }],
      ranges: ["10.42.0.0/16", "10.43.0.0/16"],
      cluster: ["10.42.0.0/16"],
      gateways: [],
      isAdopted: false,
    };
    await host.filterCluster(filter);
    expect([await host.clusterFilter(), await host.firewall()]).toEqual([
      filter,
      { kept: null, trying: null },
    ]);
    expect(await machine.existing(FILTER_TRACES)).toEqual(FILTER_TRACES);
    await host.removeClusterFilter();
    expect([await host.clusterFilter(), await machine.existing(FILTER_TRACES)]).toEqual([null, []]);
  });

  it("keeps trial firewall rules only if they are confirmed in time", async () => {
    expect(await host.firewall()).toEqual({ kept: null, trying: null });
    expect(await machine.rootClient(hostActions).listeners()).toContainEqual({
      protocol: "tcp",
      port: 22,
      program: "sshd",
    });
    expect((await refusal(host.changeFirewall(rulesWith("443/tcp")))).code).toBe("FAILED_PRECONDITION");
    await host.tryFirewall({ id: "1", rules: rulesWith("443/tcp"), withinMs: 60_000 });
    // A retry after a lost answer.
    await host.tryFirewall({ id: "1", rules: rulesWith("443/tcp"), withinMs: 60_000 });
    const other = { id: "2", rules: rulesWith("80/tcp"), withinMs: 5_000 };
    expect((await refusal(host.tryFirewall(other))).code).toBe("ABORTED");
    expect((await refusal(host.keepFirewall("2"))).code).toBe("FAILED_PRECONDITION");
    expect(await host.firewall()).toEqual({ kept: null, trying: "1" });
    await host.keepFirewall("1");
    await host.keepFirewall("1");
    expect(await host.firewall()).toEqual({ kept: rulesWith("443/tcp"), trying: null });

    await host.tryFirewall(other);
    expect((await refusal(host.changeFirewall(rulesWith("80/tcp")))).code).toBe("ABORTED");
    await expect.poll(async () => (await host.firewall()).trying, { timeout: WITHIN_MS }).toBeNull();
    expect((await refusal(host.keepFirewall("2"))).message).toContain("confirmation timed out");
    expect((await host.firewall()).kept).toEqual(rulesWith("443/tcp"));
    await host.changeFirewall(rulesWith("80/tcp"));
    expect((await host.firewall()).kept).toEqual(rulesWith("80/tcp"));

    await host.removeFirewall();
    expect(await host.firewall()).toEqual({ kept: null, trying: null });
    expect(await machine.existing(FIREWALL_TRACES)).toEqual([]);
    await host.removeFirewall();
    const wrong = {
      ...rulesWith("443/tcp"),
      openings: [{ ...rulesWith("1/tcp").openings[0], what: '"; flush' }],
    };
    const trial = { id: "3", rules: wrong as FirewallRules, withinMs: 60_000 };
    expect((await refusal(host.tryFirewall(trial))).details.fields).toMatchObject([
      { field: "rules.openings[0].what" },
    ]);
  });
};
