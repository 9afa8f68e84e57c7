import { mkdirSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { buildK3sStandIn } from "../../k3s/build.ts";
import type { Host } from "../namespaces.ts";
import type { Cleanup } from "../peer-process.ts";
import { type ClusterAdmin, clusterAdmin } from "./cluster-admin.ts";
import { writeClusterImages } from "./cluster-images.ts";
import type { Machine } from "./machine.ts";
import { K3S_VERSION } from "./machine-cluster.ts";
import { MachineLan } from "./machine-lan.ts";

const IMAGES = "/var/lib/rancher/k3s/agent/images";
const SETTINGS = "/etc/rancher/k3s";

/** The address at which pods expect the cluster's DNS server. */
export const CLUSTER_DNS = "10.43.0.10";

/** A cluster with real kubelets that somebody has set up without Pi-Controller, on a network without multicast. */
export interface ForeignCluster extends ClusterAdmin {
  readonly server: Machine;
  readonly agent: Machine;
  readonly laptop: Host;
}

/**
 * @param image an archive to import on both nodes, besides the test image
 * @returns the cluster, once both nodes are ready
 */
export async function startForeignCluster(cleanup: Cleanup, image: string): Promise<ForeignCluster> {
  const lan = await MachineLan.start(cleanup, { kubernetes: true, multicast: false });
  const [server, agent] = (await lan.bootAll(["pi-a", "pi-b"])) as [Machine, Machine];
  const archives = [image, await writeClusterImages(cleanup.temporaryDirectory())];
  for (const machine of [server, agent]) await installK3s(machine, archives);

  const url = `https://${server.host.address}:6443`;
  await startK3s(server, "server", { "cluster-cidr": "10.42.0.0/16", "service-cidr": "10.43.0.0/16" });
  const token = await server.run(["k3s", "token", "create", "--ttl", "900s"]);
  await startK3s(agent, "agent", { server: url, token });

  const laptop = lan.addHost("laptop");
  const kubeconfig = await server.run(["cat", `${SETTINGS}/k3s.yaml`]);
  const admin = clusterAdmin(cleanup, laptop, kubeconfig.replace("https://127.0.0.1:6443", url));
  for (const { name } of [server, agent]) await admin.becomesReady(`node/${name}`);
  return { ...admin, server, agent, laptop };
}

async function installK3s(machine: Machine, archives: readonly string[]): Promise<void> {
  await machine.copy(process.execPath, "/usr/local/bin/node");
  await buildK3sStandIn({ file: machine.path("/usr/local/bin/k3s"), version: K3S_VERSION });
  for (const archive of archives) await machine.copy(archive, `${IMAGES}/${basename(archive)}`);
}

/** Resolves when K3s tells systemd that it is ready. */
async function startK3s(machine: Machine, role: "server" | "agent", settings: object): Promise<void> {
  const all = { "node-name": machine.name, "node-ip": machine.host.address, ...settings };
  const lines = Object.entries(all).map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`);
  mkdirSync(machine.path(SETTINGS), { recursive: true });
  writeFileSync(machine.path(`${SETTINGS}/config.yaml`), lines.join(""));
  const properties = ["Type=notify", "NotifyAccess=all", "Delegate=yes", "TimeoutStartSec=5min"];
  await machine.run([
    ...["systemd-run", "--unit=k3s", ...properties.map((property) => `--property=${property}`)],
    ...["k3s", role],
  ]);
}
