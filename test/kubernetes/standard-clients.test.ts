// Features: clusters, kubernetes, pins
import { execFile } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type KubeMesh, startKubeMesh } from "../support/kube-mesh.ts";
import { CLIENT_VARIABLES, kubernetesPath, kubernetesPython } from "../support/kubernetes-tools.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { manifest, onNode, PinObjects } from "../support/pin-objects.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

const PYTHON = `
import kubernetes
kubernetes.config.load_kube_config()
print(*sorted(node.metadata.name for node in kubernetes.client.CoreV1Api().list_node().items))`;
const NODE = `
import { CoreV1Api, KubeConfig } from "@kubernetes/client-node";
const config = new KubeConfig();
config.loadFromDefault();
const { items } = await config.makeApiClient(CoreV1Api).listNode();
console.log(items.map(({ metadata }) => metadata.name).sort().join(" "));`;

const needs = [capabilities.kubernetes, capabilities.helm, capabilities.kubernetesPython];

// The tests share one cluster, and change it in this order.
describe.skipIf(needs.some((each) => skipWithout(each)))("the default kubeconfig of two servers", () => {
  const home = cleanup.temporaryDirectory();
  const KUBECONFIG = join(home, "kubeconfig");
  let mesh: KubeMesh;
  let peer: PeerProcess;
  let cluster: PinObjects;

  /** Runs a program with nothing from this machine's environment, such as a proxy. @returns its standard output */
  async function run(program: string, args: readonly string[], cwd = home): Promise<string> {
    const login = { PICTL_URL: peer.url, PICTL_TOKEN: peer.access.apiToken };
    const env = { ...CLIENT_VARIABLES, ...login, HOME: home, PATH: kubernetesPath, KUBECONFIG };
    return (await promisify(execFile)(program, args, { env, cwd })).stdout.trim();
  }
  const download = (...flags: string[]) =>
    run(process.execPath, [join(bundleDirectory, "pictl.mjs"), "clusters", "kubeconfig", "home", ...flags]);

  function install(objects: readonly object[], timeout = "2m"): Promise<string> {
    mkdirSync(join(home, "chart/templates"), { recursive: true });
    writeFileSync(join(home, "chart/Chart.yaml"), "apiVersion: v2\nname: pins\nversion: 1.0.0\n");
    writeFileSync(
      join(home, "chart/templates/all.yaml"),
      objects.map((it) => JSON.stringify(it)).join("\n---\n"),
    );
    return run("helm", ["upgrade", "--install", "--wait", `--timeout=${timeout}`, "pins", "./chart"]);
  }

  beforeAll(async () => {
    mesh = await startKubeMesh(cleanup, 2);
    [peer] = mesh.peers as [PeerProcess];
    cluster = new PinObjects(mesh, peer);
    await cluster.installed();
    writeFileSync(KUBECONFIG, await download(), { mode: 0o600 });
  });

  it("has no proxy, like the API's and one with --no-failover", async () => {
    const headers = { authorization: `Bearer ${peer.access.apiToken}` };
    const ofApi = await (await fetch(`${peer.url}/api/v2/clusters/home/kubeconfig`, { headers })).text();
    expect([await download(), await download("--no-failover")]).toEqual([ofApi.trim(), ofApi.trim()]);
    expect(ofApi).not.toContain("proxy-url");
  });

  it("is refused for an unknown host", async () => {
    await expect(download("--via", "vpn.example.org")).rejects.toThrow("must be a name or address of a node");
  });

  it("is recommended to a kubectl that reaches the peer's port", async () => {
    const request = run("kubectl", ["--kubeconfig=/dev/null", `--server=${peer.url}`, "get", "pods"]);
    await expect(request).rejects.toThrow("pictl clusters kubeconfig");
  });

  it("lets Helm change the settings of pins on both nodes in place, and wait for that", async () => {
    const objects = (amount: number) => [
      manifest("GPIOPin", "door", { ...onNode("pi-a"), pin: 22, debounceMilliseconds: amount }),
      manifest("GPIOPin", "pump", {
        ...onNode("pi-b"),
        pin: 17,
        mode: "output",
        state: "high",
        power: `${amount}mW`,
      }),
      manifest("I2CDevice", "thermometer", {
        ...onNode("pi-b"),
        address: "0x48",
        leaseDurationSeconds: amount * 100,
      }),
    ];
    const ids = async () => (await cluster.held()).map(({ id }) => id).toSorted();
    await install(objects(20));
    await expect.poll(ids).toHaveLength(3);
    const before = await ids();
    await install(objects(30));
    const generations = "--output=jsonpath={.items[*].status.observedGeneration}";
    expect(await run("kubectl", ["get", "gpio,i2c", generations])).toBe("2 2 2");
    await expect
      .poll(async () => (await cluster.held()).toSorted((a, b) => a.resource.localeCompare(b.resource)))
      .toMatchObject([{ powerMilliwatts: 30 }, { mode: { debounceMs: 30 } }, { ttlMs: 3_000_000 }]);
    expect(await ids()).toEqual(before);
  });

  it("makes Helm time out on an I2C device that is absent", async () => {
    const absent = manifest("I2CDevice", "absent", { ...onNode("pi-b"), address: "0x76" });
    await expect(install([absent], "5s")).rejects.toThrow(/not ready|deadline exceeded/);
    await cluster.reaches("i2c/absent", "NotConnected");
  });

  it("works with kubectl, Helm, Python and Node while no peer answers", async () => {
    // A simulated machine's K3s would end with its peer.
    for (const { pid } of mesh.peers) {
      process.kill(pid, "SIGSTOP");
      onTestFinished(() => void process.kill(pid, "SIGCONT"));
    }
    expect(await run("kubectl", ["get", "nodes", "--output=jsonpath={.items[*].metadata.name}"])).toBe(
      "pi-a pi-b",
    );
    expect(await run("helm", ["list"])).toContain("REVISION");
    expect(await run(kubernetesPython, ["-c", PYTHON])).toBe("pi-a pi-b");
    const withClient = join(repositoryRoot, "packages/core/kube");
    expect(await run(process.execPath, ["--input-type=module", "-e", NODE], withClient)).toBe("pi-a pi-b");
  });
});
