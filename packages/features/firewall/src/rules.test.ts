import { describe, expect, it } from "vitest";
import { type FirewallRules, type FirewallSettings, firewallRulesSchema } from "./contract/rules.ts";
import { firewallText } from "./root/nft-rules.ts";
import { type ClusterPlace, closedBy, keptWithNewSettings, rulesFor, type UsedNetwork } from "./rules.ts";

const alone: UsedNetwork = {
  page: { port: 443, from: null },
  meshPort: 4_101,
  mdns: true,
  cluster: null,
  addressPeers: [],
};
const cluster: ClusterPlace = {
  isServer: true,
  podCidr: "10.42.0.0/16",
  serviceCidr: "10.43.0.0/16",
  flannelBackend: "vxlan",
  others: [
    { isServer: true, addresses: ["192.168.1.21", "fd00::21"] },
    { isServer: false, addresses: ["192.168.1.20"] },
  ],
};
const none: FirewallSettings = { ports: [], nodePorts: false };

/** Formats each opening as `tcp 22-22`, followed by the allowed addresses. */
const opened = (network: UsedNetwork, settings = none, sshPorts: readonly number[] = []) =>
  rulesFor(settings, network, sshPorts).openings.map(
    ({ from, ports, protocol }) => `${protocol} ${ports?.join("-")} ${from?.join(" ") ?? "all"}`,
  );

describe("a node's firewall rules", () => {
  it("open the ports of the apps' proxy and transfers", () => {
    const added = opened({ ...alone, apps: { proxy: [8_443, 80], transfer: 4_180 } }).slice(
      opened(alone).length,
    );
    expect(added).toEqual(["tcp 8443-8443 all", "tcp 80-80 all", "tcp 4180-4180 all"]);
  });

  it("open an offered node port only to the other cluster's nodes", () => {
    const offered = [
      { protocol: "udp", port: 30_053, from: ["100.64.0.2", "100.64.0.1"] },
      { protocol: "tcp", port: 30_080, from: [] },
    ] as const;
    const added = opened({ ...alone, cluster: { ...cluster, offered } }).slice(
      opened({ ...alone, cluster }).length,
    );
    expect(added).toEqual(["udp 30053-30053 100.64.0.1 100.64.0.2"]);
  });

  it("open the ports that apps publish, with consecutive ones as a range", () => {
    const published = ["6001/udp", "8080/tcp", "6000/udp", "6003/udp", "9/sctp"];
    const added = opened({ ...alone, apps: { proxy: [], published, transfer: null } }).slice(
      opened(alone).length,
    );
    expect(added).toEqual(["tcp 8080-8080 all", "udp 6000-6001 all", "udp 6003-6003 all"]);
  });

  it("block the ports of containers that belong to no app", () => {
    const other = { protocol: "tcp", port: 3_001, program: "docker-proxy" } as const;
    const rules = rulesFor(
      none,
      { ...alone, apps: { proxy: [], published: ["1880/tcp"], transfer: null } },
      [],
    );
    expect(closedBy(rules, [{ ...other, port: 1_880 }, other])).toEqual([other]);
  });

  it("allow the web UI, mesh, discovery and SSH on their actual ports", () => {
    expect(opened(alone)).toEqual([
      "tcp 443-443 all",
      "tcp 4101-4101 all",
      "udp 5353-5353 all",
      "tcp 22-22 all",
    ]);
    const quiet = { ...alone, page: { port: 8_080, from: ["192.168.1.0/24"] }, mdns: false };
    expect(opened(quiet, none, [22, 2_222])).toEqual([
      "tcp 8080-8080 192.168.1.0/24",
      "tcp 4101-4101 all",
      "tcp 22-22 all",
      "tcp 2222-2222 all",
    ]);
    expect(opened({ ...alone, page: null })).not.toContain("tcp 443-443 all");
  });

  it("allow extra ports, and VRRP from nodes that share a virtual address", () => {
    const settings = { ports: ["80/tcp", "6000-6010/udp"], nodePorts: false };
    const network = { ...alone, addressPeers: ["192.168.1.21", "192.168.1.20"] };
    expect(opened(network, settings).slice(4)).toEqual([
      "vrrp undefined 192.168.1.20 192.168.1.21",
      "tcp 80-80 all",
      "udp 6000-6010 all",
    ]);
  });

  it("allow Kubernetes traffic from the same cluster, and its API from anywhere", () => {
    const all = "192.168.1.20 192.168.1.21 fd00::21";
    expect(opened({ ...alone, cluster }).slice(4)).toEqual([
      "tcp 6443-6443 all",
      "tcp 2379-2380 192.168.1.21 fd00::21",
      `tcp 10250-10250 ${all}`,
      `udp 8472-8472 ${all}`,
      `tcp 30000-32767 ${all}`,
      `udp 30000-32767 ${all}`,
    ]);
    const agent = { ...cluster, isServer: false, flannelBackend: "wireguard-native" };
    expect(opened({ ...alone, cluster: agent }, { ports: [], nodePorts: true }).slice(4)).toEqual([
      `tcp 10250-10250 ${all}`,
      `udp 51820-51821 ${all}`,
      "tcp 30000-32767 all",
      "udp 30000-32767 all",
    ]);
  });

  it("do not depend on the order of the other nodes", () => {
    const turned = { ...cluster, others: cluster.others.toReversed() };
    const [one, other] = [cluster, turned].map((place) => rulesFor(none, { ...alone, cluster: place }, []));
    expect(one).toEqual(other);
  });

  it("identify the listening programs that they block", () => {
    const listeners = [
      { protocol: "tcp", port: 22, program: "sshd" },
      { protocol: "udp", port: 22, program: "odd" },
      { protocol: "udp", port: 68, program: "dhcpcd" },
      { protocol: "tcp", port: 5_900, program: "vncserver" },
    ] as const;
    expect(closedBy(rulesFor(none, alone, []), listeners).map(({ program }) => program)).toEqual([
      "odd",
      "vncserver",
    ]);
  });
});

describe("the nftables rules", () => {
  it("block NodePorts before Kubernetes sees them, and only in a cluster", () => {
    expect(firewallText(rulesFor(none, alone, []))).not.toContain("prerouting");
    const text = firewallText(rulesFor(none, { ...alone, cluster }, []));
    expect(text).toContain("hook prerouting");
    expect(text).toContain('ip6 saddr { fd00::21 } udp dport 8472 accept comment "Pod network (VXLAN)"');
    const open = rulesFor({ ports: [], nodePorts: true }, { ...alone, cluster }, []);
    expect(firewallText(open)).not.toContain("prerouting");
  });
});

describe("the firewall of a node in an adopted cluster", () => {
  const adopted = { ...alone, cluster: { ...cluster, isAdopted: true } };
  const kubelet = { protocol: "tcp", port: 10_250, program: "k3s-server" } as const;
  const hasOpenNodePorts = ({ openings }: FirewallRules) =>
    openings.some(({ from, ports }) => from === null && ports?.[0] === 30_000);

  it("stays open to the cluster after its detachment, also with new settings", () => {
    const before = firewallRulesSchema.parse(rulesFor(none, adopted, []));
    const after = rulesFor(none, alone, [], before);
    expect(after).toEqual(before);
    expect(rulesFor(none, alone, [], keptWithNewSettings(after, [kubelet]))).toEqual(before);
  });

  it("closes to a detached cluster with new settings once its kubelet is gone", () => {
    const detached = rulesFor(none, alone, [], rulesFor(none, adopted, []));
    expect(rulesFor(none, alone, [], keptWithNewSettings(detached, []))).toEqual(rulesFor(none, alone, []));
  });

  it("does not open the machine's own programs along with the earlier NodePorts", () => {
    const single = { ...alone, cluster: { ...adopted.cluster, others: [] } };
    const rules = rulesFor(none, single, [], rulesFor(none, alone, []));
    const listener = { ...kubelet, port: 32_400 };
    expect(firewallText(rules)).not.toContain("30000");
    expect(closedBy(rules, [listener])).toEqual([listener]);
  });

  it("differs from that of a created cluster, which closes when the node leaves", () => {
    const before = rulesFor(none, { ...alone, cluster }, [], rulesFor(none, alone, []));
    expect(hasOpenNodePorts(before)).toBe(false);
    expect(rulesFor(none, alone, [], before)).toEqual(rulesFor(none, alone, []));
  });

  it("keeps NodePorts open that were open before the adoption, until it gets new settings", () => {
    const first = firewallRulesSchema.parse(rulesFor(none, adopted, [], rulesFor(none, alone, [])));
    const later = rulesFor(none, adopted, [], first);
    const changed = rulesFor(none, adopted, [], keptWithNewSettings(later, [kubelet]));
    expect([first, later, rulesFor(none, alone, [], later), changed].map(hasOpenNodePorts)).toEqual([
      true,
      true,
      true,
      false,
    ]);
  });
});
