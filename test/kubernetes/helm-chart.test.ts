// Features: kubernetes
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { GpioPage } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parseAllDocuments } from "yaml";
import { writeDeploymentFiles } from "../../scripts/container/deployment-files.ts";
import { claimMesh, createJoinToken, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { CONTAINER_VERSION, containerImage } from "../support/container-image.ts";
import { startDnsServer } from "../support/dns-server.ts";
import { examplesIn } from "../support/examples.ts";
import {
  CLUSTER_DNS,
  type ForeignCluster,
  startForeignCluster,
} from "../support/machines/foreign-cluster.ts";
import { askOver, commandOver, PORT } from "../support/machines/installed-peer.ts";
import { restartPart } from "../support/machines/machine-cluster.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const PATIENTLY = { withinMs: 240_000, everyMs: 1_000 };
const POLL = { timeout: PATIENTLY.withinMs, interval: PATIENTLY.everyMs };
const TIMEOUT = `--timeout=${PATIENTLY.withinMs}ms`;
const NAMESPACE = "--namespace=pi-controller";
/** The port that the manual's `helm install` sets. */
const HELM_PORT = 8443;

const lacksHelm = skipWithout(capabilities.helm);
const lacksMachines = skipWithout(capabilities.kubernetesMachines);
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(lacksHelm)("the rendered Helm chart", () => {
  async function render(release: string, ...flags: readonly string[]): Promise<string> {
    const args = ["template", release, "packaging/kubernetes/chart", ...flags];
    return (await promisify(execFile)("helm", args, { cwd: repositoryRoot })).stdout;
  }

  it("equals the manifests for kubectl", async () => {
    const file = "packaging/kubernetes/pi-controller.yaml";
    const advice = `run: helm template pi-controller packaging/kubernetes/chart ${NAMESPACE} > ${file}`;
    expect(readFileSync(join(repositoryRoot, file), "utf8"), advice).toBe(
      await render("pi-controller", NAMESPACE),
    );
  });

  it("passes settings and devices through", async () => {
    const values = join(cleanup.temporaryDirectory(), "values.yaml");
    const settings = {
      port: 443,
      "mesh-port": 4200,
      "events-keep": 2_000_000,
      "allow-from": ["10.0.0.0/8", "fd00::/8"],
    };
    writeFileSync(values, JSON.stringify({ settings, devices: { "squat.ai/gpio": 1 } }));
    const daemonSets = parseAllDocuments(await render("pins", "--values", values))
      .filter((document) => document.get("kind") === "DaemonSet")
      .map((document) => document.toJS() as unknown);
    const container = {
      env: expect.arrayContaining([
        { name: "PI_CONTROLLER_JOIN", value: "pins:4200" },
        { name: "PI_CONTROLLER_PORT", value: "443" },
        { name: "PI_CONTROLLER_EVENTS_KEEP", value: "2000000" },
        { name: "PI_CONTROLLER_ALLOW_FROM", value: "10.0.0.0/8,fd00::/8" },
      ]),
      readinessProbe: { httpGet: { port: 443 } },
    };
    expect(daemonSets).toMatchObject([{ spec: { template: { spec: { containers: [container] } } } }]);
    expect(daemonSets[0]).toHaveProperty("spec.template.spec.containers.0.resources.limits", {
      "squat.ai/gpio": 1,
    });
  });
});

// The tests share one cluster, and follow the manual in this order.
describe.skipIf(lacksHelm || lacksMachines)("Pi-Controller in an existing cluster", () => {
  let cluster: ForeignCluster;
  let access: MeshAccess;
  /** The ids of the mesh's nodes, once it is complete. */
  let nodeIds: readonly string[];

  beforeAll(async () => {
    cluster = await startForeignCluster(cleanup, await containerImage(cleanup, ownArchitecture()));
    writeDeploymentFiles(await cluster.shell("pwd"), CONTAINER_VERSION);
    await serveNameOfService(cluster);
    for (const machine of [cluster.server, cluster.agent]) {
      // Something for the board plugin to offer, which behaves like /dev/null.
      await machine.run(["mknod", "/dev/gpiochip0", "c", "1", "3"]);
    }
  });

  const ask = <Answer>(path: string, port = HELM_PORT) =>
    commandOver(askOver({ host: cluster.laptop }, cluster.server, port), access)<Answer>("GET", path);
  const install = () =>
    cluster.shell(`${example("container", "helm install")} --set settings.board=simulated-pi-4`);
  const rollsOut = () => cluster.kubectl("rollout", "status", NAMESPACE, TIMEOUT, "daemonset/pi-controller");
  const listenerReads = (state: string) =>
    cluster.kubectl("wait", `--for=jsonpath={.status.state}=${state}`, TIMEOUT, "gpiopin/listener");

  /** Waits until both nodes are alive. @returns their ids */
  function bothAlive(port = HELM_PORT): Promise<readonly string[]> {
    const aliveIds = async () => {
      const { items } = await ask<NodePage>("nodes", port);
      const alive = items.filter(({ membership }) => membership.state === "alive");
      return alive.length === 2 && alive.map(({ id }) => id).toSorted();
    };
    return waitFor("both nodes are alive", aliveIds, PATIENTLY);
  }

  it("forms a mesh of its pods, which find each other through their Service", async () => {
    const notes = await install();
    await rollsOut();
    const status = await cluster.shell(/kubectl exec .+/.exec(notes)?.[0] ?? "false");
    const [, code = ""] = /Set-up code +(\S+)/.exec(status) ?? [];
    const isOnServer = status.includes(`https://${cluster.server.host.address}:${HELM_PORT}`);
    const first = askOver({ host: cluster.laptop }, isOnServer ? cluster.server : cluster.agent, HELM_PORT);
    access = await claimMesh(first, { code, meshName: "garden" });

    const joining = example("container", "kubectl create secret");
    await cluster.shell(joining.replace("picjoin_...", await createJoinToken(first, access)));
    nodeIds = await bothAlive();

    // The test's DNS server answers what CoreDNS would read here.
    const addresses = "--output=jsonpath={.items[*].endpoints[*].addresses[*]}";
    const endpoints = await cluster.kubectl("get", "endpointslices", NAMESPACE, addresses);
    expect(endpoints.split(" ").toSorted()).toEqual(addressesOf(cluster));
  });

  it("lets its pods open the board's devices, even after a kubelet restart", async () => {
    const { agent, kubectl } = cluster;
    const onAgent = [NAMESPACE, "--field-selector=spec.nodeName=pi-b"];
    const peer = [...onAgent, "--selector=app.kubernetes.io/name=pi-controller"];
    await restartPart(agent, "kubelet");
    await kubectl("delete", "pods", TIMEOUT, ...peer);
    const openDevice = async () => {
      const name = await kubectl("get", "pods", "--output=name", ...peer);
      return kubectl("exec", NAMESPACE, name, "--", "cat", "/dev/gpiochip0");
    };
    await waitFor("the new pod opens the device", openDevice, PATIENTLY);
    expect(await bothAlive()).toEqual(nodeIds);
  });

  it("gives the cluster's objects and pods their pins", async () => {
    writeFileSync(cluster.agent.path("/var/lib/pi-controller/simulated-pins"), "wire GPIO17 GPIO27\n");
    await cluster.apply([LISTENER]);
    await listenerReads("low");

    const commands = example("kubernetes", "kubectl apply -f blink.yaml").split("\n");
    const deletion = commands.pop() ?? "";
    await cluster.kubectl("cordon", "pi-a");
    await cluster.shell(commands.join("\n"), { "blink.yaml": example("kubernetes", "# blink.yaml") });
    await cluster.kubectl("uncordon", "pi-a");
    await listenerReads("high");

    await cluster.shell(deletion);
    await listenerReads("low");
  });

  it("leaves a GPIOPin behind if it is uninstalled first, which the manual's patch deletes", async () => {
    await cluster.shell(`helm uninstall pi-controller ${NAMESPACE}`);
    await cluster.kubectl("wait", "--for=delete", NAMESPACE, TIMEOUT, "pods", "--all");
    await cluster.kubectl("delete", "gpiopin/listener", "--wait=false");
    expect(await cluster.kubectl("get", "gpiopins", "--output=name")).toContain("listener");

    await cluster.shell(example("container", "kubectl patch").replace("NAME", "listener"));
    expect(await cluster.kubectl("get", "gpiopins", "--output=name")).toBe("");
  });

  it("keeps its mesh when reinstalled, and leaves nothing when uninstalled as documented", async () => {
    const notes = await install();
    expect(await bothAlive()).toEqual(nodeIds);
    await cluster.apply([LISTENER]);
    await listenerReads("low");

    const steps = example("container", "kubectl delete pi-controller");
    const [deletion = "", uninstalling = ""] = steps.split("\n").map((line) => line.replace(/ +#.*/, ""));
    expect(notes).toContain(`${deletion}\n  ${uninstalling}`);
    await cluster.shell(steps);

    await cluster.kubectl("wait", "--for=delete", NAMESPACE, TIMEOUT, "pods", "--all");
    const kinds = "crds,deviceclasses,clusterroles,clusterrolebindings,daemonsets,services";
    // Helm does not wait until the objects are gone.
    await expect
      .poll(() => cluster.kubectl("get", kinds, NAMESPACE, "--output=name"), POLL)
      .not.toContain("pi-controller");
  });

  it("is installed and removed with kubectl alone", async () => {
    await cluster.kubectl("delete", "namespace/pi-controller", TIMEOUT);
    const simulate =
      "s/^( +)- name: NODE_NAME$/\\1- { name: PI_CONTROLLER_BOARD, value: simulated-pi-4 }\\n&/";
    await cluster.shell(`sed -i -E '${simulate}' kubernetes.yaml`);
    const commands = example("container", "kubectl create namespace").split("\n");
    const showStatus = commands.pop() ?? "";
    await cluster.shell(commands.join("\n"));
    expect(await bothAlive(PORT)).toEqual(nodeIds);
    const status = await waitFor("a pod shows its status", () => cluster.shell(showStatus), PATIENTLY);
    expect(status).toContain("a node of the mesh garden");
    // The pin of the object that went before the last uninstallation was released.
    await expect.poll(async () => (await ask<GpioPage>("pins", PORT)).items, POLL).toEqual([]);

    await cluster.kubectl("delete", NAMESPACE, TIMEOUT, "--filename=kubernetes.yaml");
    expect(await cluster.kubectl("get", "crds", "--output=name")).not.toContain("pi-controller");
  });
});

const LISTENER = {
  apiVersion: "hardware.pi-controller.io/v1",
  kind: "GPIOPin",
  metadata: { name: "listener" },
  spec: { nodeSelector: { "kubernetes.io/hostname": "pi-b" }, pin: 27, mode: "input" },
};

/** Returns the code block of docs/guides/PAGE.md that starts with this text. */
function example(page: string, start: string): string {
  const file = `docs/guides/${page}.md`;
  const blocks = examplesIn(file, readFileSync(join(repositoryRoot, file), "utf8"));
  const found = blocks.find(({ text }) => text.startsWith(start));
  if (found === undefined) throw new Error(`${file} has no example that starts with "${start}"`);
  return found.text;
}

function addressesOf({ server, agent }: ForeignCluster): readonly string[] {
  return [server.host.address, agent.host.address];
}

/** The cluster has no CoreDNS. In its place, the laptop resolves the name of the chart's Service. */
async function serveNameOfService(cluster: ForeignCluster): Promise<void> {
  const { apply, laptop } = cluster;
  await startDnsServer(
    cleanup,
    laptop,
    "pi-controller.pi-controller.svc.cluster.local",
    addressesOf(cluster),
  );
  const ports = [{ port: 53, protocol: "UDP" }];
  const metadata = { name: "kube-dns", labels: { "kubernetes.io/service-name": "kube-dns" } };
  const endpoints = [{ addresses: [laptop.address] }];
  await apply(
    [
      { apiVersion: "v1", kind: "Service", metadata, spec: { clusterIP: CLUSTER_DNS, ports } },
      {
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata,
        addressType: "IPv4",
        ports,
        endpoints,
      },
    ],
    "--namespace=kube-system",
  );
}
