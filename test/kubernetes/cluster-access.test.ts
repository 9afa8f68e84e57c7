// Features: clusters, mesh-address
import { readFileSync } from "node:fs";
import type { ClusterChange } from "@pi-controller/clusters";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { KUBECTL_POLL_MS, TEST_IMAGE } from "../support/kubernetes-tools.ts";
import { type ClusterAdmin, clusterAdmin } from "../support/machines/cluster-admin.ts";
import { succeeds } from "../support/machines/installed-peer.ts";
import type { Machine } from "../support/machines/machine.ts";
import { importRelease, K3S_VERSION, writeClusterRelease } from "../support/machines/machine-cluster.ts";
import { type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const VIRTUAL = "10.99.0.50";
const PATIENTLY = { withinMs: 90_000, everyMs: KUBECTL_POLL_MS };
const CHANGED_WITHIN_MS = 600_000;

const OWNERS_NETWORK = `
  ip link add lxcbr0 type bridge
  iptables -N mexicali-guests`;
const PLUGIN_LEFTOVERS = `
  ip link add cilium_host type veth peer name cilium_net
  for name in vxlan.calico kube-bridge; do ip link add $name type bridge; done
  for chain in CILIUM_INPUT cali-INPUT KUBE-ROUTER-INPUT; do iptables -N $chain; iptables -A INPUT -j $chain; done
  ip route add blackhole 10.42.200.0/26 proto 80
  ip route add blackhole 10.42.201.0/26 proto bird
  mkdir -p /run/calico /run/cilium/cgroupv2
  mount -t tmpfs none /run/cilium/cgroupv2`;

async function createWithOwnNetwork({ command, machines }: MachineMesh): Promise<void> {
  const addresses = machines.map(({ host }) => host.address).join(" ");
  const template = readFileSync(new URL("bridge-network.yaml", import.meta.url), "utf8");
  await command("POST", "cluster-templates", { source: template.replace("NODE_ADDRESSES", addresses) });
  const { items } = await command<NodePage>("GET", "nodes");
  const nodes = items.map(({ id }) => ({ node: id, role: "server" }));
  const request = { id: "home", nodes, version: K3S_VERSION, template: "bridge-network" };
  const { operation } = await command<ClusterChange>("POST", "clusters", request);
  await succeeds(command, operation, CHANGED_WITHIN_MS);
}

/** A pod that is named after its node, and serves that name on port 80. */
function webPod({ name }: Machine): object {
  const command = ["sh", "-c", "hostname > /tmp/index.html; exec httpd -f -h /tmp"];
  const spec = { nodeName: name, containers: [{ name: "web", image: TEST_IMAGE, command }] };
  return { apiVersion: "v1", kind: "Pod", metadata: { name }, spec };
}

async function expectCleanUp(machine: Machine, cleanUp: () => Promise<unknown>): Promise<void> {
  await machine.run(["sh", "-ec", OWNERS_NETWORK + PLUGIN_LEFTOVERS]);
  await cleanUp();
  const state = await machine.run(["sh", "-ec", "ip link; ip route; iptables-save; cat /proc/mounts"]);
  expect(state).not.toMatch(/cilium|calico|cali-INPUT|kube-bridge|kube-router|blackhole|cni0/i);
  expect(state).toMatch(/lxcbr0.*mexicali-guests/s);
}

// The tests share one cluster, and change it in this order.
describe.skipIf(skipWithout(capabilities.kubernetesMachines))(
  "three servers with their own pod network",
  () => {
    const cleanup = new Cleanup();
    let mesh: MachineMesh;
    let admin: ClusterAdmin;
    /** Holds the virtual address at first, and is the server that the kubeconfig names. */
    let lost: Machine;
    let one: Machine;
    let two: Machine;

    const download = (via: string, proxy: string): Promise<string> => {
      const withProxy = async () => {
        const text = await mesh.pictl("clusters", "kubeconfig", "home", "--failover", "--via", via);
        expect(/proxy-url: .*/.exec(text)?.[0]).toContain(`@${proxy}:`);
        return text;
      };
      return waitFor(`the kubeconfig names ${proxy}`, withProxy, PATIENTLY);
    };
    const holder = async (): Promise<Machine | undefined> => {
      const lists = await Promise.all(mesh.machines.map((machine) => machine.run(["ip", "address"])));
      return mesh.machines[lists.findIndex((list) => list.includes(`${VIRTUAL}/32`))];
    };

    beforeAll(async () => {
      const packages = ["avahi-daemon", "keepalived", "libnss-mdns"];
      mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b", "pi-c"], { packages });
      await importRelease(mesh, await writeClusterRelease(cleanup));
      await createWithOwnNetwork(mesh);
    }, 2 * CHANGED_WITHIN_MS);
    afterAll(() => cleanup.run());

    it("warn that a kubeconfig depends on one Pi while there is no virtual address", async () => {
      const [first] = mesh.machines;
      const { stderr } = await first.attempt(["pictl", "clusters", "kubeconfig", "home", "--failover"]);
      expect(stderr).toContain(`${first.host.address} is down`);
    });

    it("give the shared name to a client that uses mDNS", async () => {
      expect(await download("pi-a.local", "pi-controller.local")).toContain("# This file keeps working");
    });

    it("answer kubectl at the virtual address", async () => {
      await mesh.pictl("mesh", "address", "set", "--address", VIRTUAL);
      lost = await waitFor("a node has the virtual address", holder, PATIENTLY);
      [one, two] = mesh.machines.filter((machine) => machine !== lost) as [Machine, Machine];
      admin = clusterAdmin(cleanup, mesh.lan.addHost("laptop"), await download(lost.host.address, VIRTUAL));
      await waitFor("pods are accepted", () => admin.kubectl("get", "serviceaccount/default"), PATIENTLY);
    });

    it("connect pods on different nodes through the template's plug-in", async () => {
      await admin.apply([one, two].map(webPod));
      for (const { name } of [one, two]) await admin.becomesReady(`pod/${name}`);
      const address = await admin.kubectl("get", "pod", two.name, "--output=jsonpath={.status.podIP}");
      const fetchPage = () =>
        admin.kubectl("exec", one.name, "--", "curl", "-sS", "--max-time", "5", address);
      expect(await waitFor("the other pod answers", fetchPage, PATIENTLY)).toBe(two.name);
    });

    it("answer the same kubeconfig after its server has lost power", async () => {
      await lost.pullPlug();
      const list = () => admin.kubectl("get", "pods", "--request-timeout=10s");
      expect(await waitFor("kubectl works again", list, PATIENTLY)).toContain(one.name);
    });

    it("still serve watches", async () => {
      const script = `
      exec 3< <(exec kubectl get pod ${one.name} --watch --no-headers --show-labels); trap "kill $!" EXIT
      read -r <&3
      kubectl label pod ${one.name} seen=yes
      grep --max-count=1 seen= <&3`;
      expect(await admin.shell(script)).toContain("seen=yes");
    });

    it.each(["WebSockets", "SPDY"])("still serve exec and port-forward over %s", async (protocol) => {
      const script = `
      export KUBECTL_{REMOTE_COMMAND,PORT_FORWARD}_WEBSOCKETS=${protocol === "WebSockets"}
      kubectl exec ${one.name} -- hostname
      exec 3< <(exec kubectl port-forward --address=127.0.0.1 ${two.name} :80); trap "kill $!" EXIT
      read -r _ _ address _ <&3
      curl -sS "$address"`;
      expect(await admin.shell(script)).toBe(`${one.name}\n${two.name}`);
    });

    it("lose the leftovers of other plug-ins to k3s-killall.sh", async () => {
      await expectCleanUp(two, () => two.run(["/usr/local/bin/k3s-killall.sh"]));
    });

    it("lose the leftovers of other plug-ins when the cluster is deleted", async () => {
      await lost.powerOn();
      const areAllAlive = async () =>
        (await mesh.command<NodePage>("GET", "nodes")).items.every((it) => it.membership.state === "alive");
      await waitFor("all nodes are alive", areAllAlive, PATIENTLY);
      await expectCleanUp(one, async () => {
        const { operation } = await mesh.command<ClusterChange>("DELETE", "clusters/home");
        await succeeds(mesh.command, operation, CHANGED_WITHIN_MS);
      });
    });
  },
);
