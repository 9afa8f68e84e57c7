// Features: firewall
// The cluster filter under real nftables, on a node that forwards to a pod as kube-proxy does. Every host is a network namespace.
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { clusterFilterText } from "../../packages/features/firewall/src/root/nft-rules.ts";
import { podGateways } from "../../packages/features/firewall/src/root/pod-gateways.ts";
import { clusterFilterFor } from "../../packages/features/firewall/src/rules.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Ethernet, type Host, isolatedHost } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { PATIENCE_MS } from "../support/wait.ts";

const POD = "10.42.0.5";
const SERVICE = "10.43.0.9";
const [POD_V6, SERVICE_V6] = ["fd42::5", "fd43::9"];
const LOAD_BALANCER = "192.0.2.80";
const [NODE_PORT, HOST_PORT] = [30_080, 8_080];
const SERVER = `require("net").createServer((socket) => socket.end()).listen(80, () => console.log())`;
/** Prints the targets that accept a connection. A dropped packet gets no answer at all. */
const CLIENT = `for (const target of process.argv.slice(1)) {
  const [host, port = 80] = target.includes("::") ? [target] : target.split(":");
  const socket = require("net").connect({ host, port, timeout: 2_000 }, () => (console.log(target), socket.destroy()));
  socket.on("timeout", () => socket.destroy()).on("error", () => {});
}`;

function shell({ namespace }: Host, script: string, input = ""): void {
  execFileSync("ip", ["netns", "exec", namespace, "sh", "-ec", script], { input });
}

async function run({ namespace }: Host, program: string, args: readonly string[]) {
  return {
    exitCode: 0,
    ...(await promisify(execFile)("ip", ["netns", "exec", namespace, program, ...args])),
  };
}

async function reachable(from: Host, targets: readonly string[]): Promise<string[]> {
  const { stdout } = await run(from, process.execPath, ["--eval", CLIENT, ...targets]);
  return targets.filter((target) => stdout.split("\n").includes(target));
}

async function expectReachable(from: Host, targets: readonly string[]): Promise<void> {
  await expect.poll(() => reachable(from, targets), { timeout: PATIENCE_MS }).toEqual(targets);
}

describe.skipIf(skipWithout(capabilities.nftables))("a node of an adopted cluster", () => {
  const cleanup = new Cleanup();
  let pi: Host;
  let pod: Host;
  let laptop: Host;
  /** Another node that the mesh knows. */
  let member: Host;
  /** A node that only the pod network knows. */
  let foreign: Host;

  /** Connects two hosts with VXLAN on Flannel's port. The number selects the other host's range. */
  function tunnel(other: Host, number: number): void {
    for (const [from, to, own, remote, range] of [
      [pi, other, 100 + number, number, number],
      [other, pi, number, 100 + number, 0],
    ] as const) {
      // Flannel has no tunnel to a machine that is not a node, but answers would prove nothing without one.
      const name = other === laptop ? "answers" : "flannel.1";
      shell(
        from,
        `ip link add ${name} up type vxlan id ${number} dstport 8472 nolearning
        bridge fdb append 00:00:00:00:00:00 dev ${name} dst ${to.address}
        ip address add 10.42.${own}.1/32 dev ${name}
        ip route add 10.42.${range}.0/24 via 10.42.${remote}.1 dev ${name} onlink`,
      );
    }
  }

  async function applyFilter(serviceCidr = "10.43.0.0/16"): Promise<void> {
    const { routes, tunnels } = await podGateways({ run: (program, args) => run(pi, program, args) });
    const others = [{ isServer: true, addresses: [member.address, "fd00::3"] }];
    const ranges = { podCidr: "10.42.0.0/16", serviceCidr, ipv6Ranges: ["fd42::/56", "fd43::/112"] };
    const place = { isServer: false, ...ranges, flannelBackend: "vxlan", others };
    const gateways = [...tunnels, ...routes.map(({ via }) => via)];
    shell(
      pi,
      "nft --file -",
      clusterFilterText(clusterFilterFor(place, undefined, { gateways, lingering: [] })),
    );
  }

  /** Shows that the targets answer the laptop without the filter, and none of them with it. */
  async function expectClosedToLaptop(targets: readonly string[]): Promise<void> {
    shell(pi, "nft --file -", clusterFilterText(null));
    await expectReachable(laptop, targets);
    await applyFilter();
    expect(await reachable(laptop, targets)).toEqual([]);
  }

  /** Makes the cluster dual-stack. The LAN is fd00::/64. */
  function addIpv6(): void {
    for (const [index, host] of [pi, laptop, member].entries())
      shell(host, `ip address add fd00::${index + 1}/64 dev eth0 nodad`);
    for (const host of [laptop, member]) shell(host, "ip route add fd42::/15 via fd00::1");
    shell(
      pi,
      `ip address add fd42::1/64 dev cni0 nodad
      echo 1 > /proc/sys/net/ipv6/conf/all/forwarding
      nft --file -`,
      `table ip6 kube-proxy {
        chain prerouting {
          type nat hook prerouting priority dstnat
          ip6 daddr ${SERVICE_V6} dnat to ${POD_V6}
        }
      }`,
    );
    shell(pod, `ip address add ${POD_V6}/64 dev eth0 nodad; ip route add default via fd42::1`);
  }

  beforeAll(async () => {
    const lan = new Ethernet();
    cleanup.add(() => lan.remove());
    [pi, laptop, member, foreign] = [
      lan.addHost("pi"),
      lan.addHost("laptop"),
      lan.addHost("member"),
      lan.addHost("foreign"),
    ];
    pod = isolatedHost("pod");
    cleanup.add(() => pod.remove());
    shell(
      pi,
      `ip link add cni0 up type veth peer name eth0 netns ${pod.namespace}
      ip address add 10.42.0.1/24 dev cni0
      echo 1 > /proc/sys/net/ipv4/ip_forward
      nft --file -`,
      `table ip kube-proxy {
        chain prerouting {
          type nat hook prerouting priority dstnat
          ip daddr { ${SERVICE}, ${LOAD_BALANCER} } tcp dport 80 dnat to ${POD}:80
          fib daddr type local tcp dport { ${NODE_PORT}, ${HOST_PORT} } dnat to ${POD}:80
        }
        chain postrouting {
          type nat hook postrouting priority srcnat
          ip saddr 10.42.0.0/16 ip daddr != 10.42.0.0/16 masquerade
        }
      }`,
    );
    shell(pod, `ip address add ${POD}/24 dev eth0; ip link set eth0 up; ip route add default via 10.42.0.1`);
    for (const host of [laptop, member])
      for (const range of ["10.42.0.0/15", LOAD_BALANCER])
        shell(host, `ip route add ${range} via ${pi.address}`);
    addIpv6();
    for (const { namespace } of [pi, pod, laptop]) {
      const server = spawn("ip", ["netns", "exec", namespace, process.execPath, "--eval", SERVER]);
      cleanup.add(() => void server.kill());
      await once(server.stdout, "data");
    }
    await applyFilter();
  });
  afterAll(() => cleanup.run());

  it("forwards nothing that a neighbour routes to a pod or a Service", () =>
    expectClosedToLaptop([POD, SERVICE]));

  it("forwards nothing that a neighbour routes to the IPv6 address of a pod or a Service", () =>
    expectClosedToLaptop([POD_V6, SERVICE_V6]));

  it("serves NodePorts, hostPorts and LoadBalancers to a neighbour", () =>
    expectReachable(laptop, [`${pi.address}:${NODE_PORT}`, `${pi.address}:${HOST_PORT}`, LOAD_BALANCER]));

  it("forwards what another node routes to a pod", () => expectReachable(member, [POD, POD_V6]));

  it("lets its pods connect to other machines", () => expectReachable(pod, [laptop.address, "fd00::2"]));

  it("admits a node that only a route to its pods reveals", async () => {
    shell(pi, `ip route add 10.42.7.0/24 via ${foreign.address}`);
    shell(foreign, `ip route add 10.42.0.0/16 via ${pi.address}`);
    await applyFilter();
    await expectReachable(foreign, [POD]);
    shell(pi, "ip route delete 10.42.7.0/24");
  });

  it("admits a node that only Flannel's tunnel reveals", async () => {
    tunnel(foreign, 1);
    await applyFilter();
    await expectReachable(foreign, [POD]);
  });

  it("takes no VXLAN packets from a neighbour", async () => {
    tunnel(laptop, 2);
    await expectClosedToLaptop([POD]);
  });

  it("stays reachable itself although the LAN lies in the Services' range", async () => {
    await applyFilter(`${pi.address.replace(/\d+$/, "0")}/24`);
    await expectReachable(laptop, [pi.address]);
  });
});
