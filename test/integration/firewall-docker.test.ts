// Features: firewall
// The rules under real nftables, on a host that forwards ports to a container as Docker does. Every host is a network namespace.
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { firewallText } from "../../packages/features/firewall/src/root/nft-rules.ts";
import { rulesFor } from "../../packages/features/firewall/src/rules.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Ethernet, type Host, isolatedHost } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { PATIENCE_MS, waitFor } from "../support/wait.ts";

const CONTAINER = "172.18.0.2";
/** Of an app, added by an admin, and of a container that was started by hand. All lead to port 443, which the host has open. */
const PORTS = [8_080, 9_000, 3_000];
const SERVER = `require("net").createServer((socket) => socket.end()).listen(443, () => console.log())`;
/** Prints the ports that accept a connection. A dropped packet gets no answer at all. */
const CLIENT = `const [host, ...ports] = process.argv.slice(1);
for (const port of ports) {
  const socket = require("net").connect({ host, port, timeout: 2_000 }, () => (console.log(port), socket.destroy()));
  socket.on("timeout", () => socket.destroy());
}`;

function shell({ namespace }: Host, script: string, input = ""): void {
  execFileSync("ip", ["netns", "exec", namespace, "sh", "-ec", script], { input });
}

async function reachable(from: Host, address: string, ports: readonly number[]): Promise<number[]> {
  const client = [process.execPath, "--eval", CLIENT, address, ...ports.map(String)];
  const { stdout } = await promisify(execFile)("ip", ["netns", "exec", from.namespace, ...client]);
  return ports.filter((port) => stdout.split("\n").includes(String(port)));
}

describe.skipIf(skipWithout(capabilities.nftables)).each(["docker0", "br-0123456789ab"])(
  "a container on %s",
  (bridge) => {
    const cleanup = new Cleanup();
    let pi: Host;
    let laptop: Host;
    let container: Host;

    beforeAll(async () => {
      const lan = new Ethernet();
      cleanup.add(() => lan.remove());
      [pi, laptop, container] = [lan.addHost("pi"), lan.addHost("laptop"), isolatedHost("container")];
      cleanup.add(() => container.remove());
      shell(
        pi,
        `ip link add ${bridge} up type bridge
      ip address add 172.18.0.1/16 dev ${bridge}
      ip link add veth0 up master ${bridge} type veth peer name eth0 netns ${container.namespace}
      echo 1 > /proc/sys/net/ipv4/ip_forward
      nft --file -`,
        `table ip docker-bridges {
        chain prerouting {
          type nat hook prerouting priority dstnat
          fib daddr type local tcp dport { ${PORTS.join()} } dnat to ${CONTAINER}:443
        }
        chain postrouting {
          type nat hook postrouting priority srcnat
          ip saddr 172.18.0.0/16 oifname != "${bridge}" masquerade
        }
      }`,
      );
      shell(
        container,
        `ip address add ${CONTAINER}/16 dev eth0; ip link set eth0 up; ip route add default via 172.18.0.1`,
      );
      for (const { namespace } of [container, laptop]) {
        const server = spawn("ip", ["netns", "exec", namespace, process.execPath, "--eval", SERVER]);
        cleanup.add(() => void server.kill());
        await once(server.stdout, "data");
      }
      await waitFor(
        "all ports are open",
        async () => (await reachable(laptop, pi.address, PORTS)).length === PORTS.length,
      );
      const apps = { proxy: [], published: ["8080/tcp", "6000/udp", "6001/udp"], transfer: null };
      const page = { port: 443, from: ["10.99.0.0/24", "fd99::/64"] };
      const network = {
        page,
        meshPort: 4_101,
        mdns: true,
        cluster: null,
        addressPeers: [laptop.address],
        apps,
      };
      shell(
        pi,
        "nft --file -",
        firewallText(rulesFor({ ports: ["9000/tcp"], nodePorts: false }, network, [])),
      );
    });
    afterAll(() => cleanup.run());

    it("is reachable only at the ports that an app publishes or an admin has added", async () => {
      expect(await reachable(laptop, pi.address, PORTS)).toEqual([8_080, 9_000]);
    });

    it("is not reachable for a neighbour who routes to its own address", async () => {
      shell(laptop, `ip route add ${CONTAINER} via ${pi.address}`);
      expect(await reachable(laptop, CONTAINER, [443])).toEqual([]);
    });

    it("can still connect to other machines", async () => {
      expect(await reachable(container, laptop.address, [443])).toEqual([443]);
    });

    it("is reachable at its own address once the bridge has a name of the owner's, as a LAN is from a VPN", async () => {
      shell(pi, `ip link set ${bridge} down; ip link set ${bridge} name br-lan; ip link set br-lan up`);
      shell(laptop, `ip route replace ${CONTAINER} via ${pi.address}`);
      await expect.poll(() => reachable(laptop, CONTAINER, [443]), { timeout: PATIENCE_MS }).toEqual([443]);
    });
  },
);
