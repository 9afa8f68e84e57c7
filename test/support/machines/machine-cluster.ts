import type { ClusterChange } from "@pi-controller/clusters";
import type { ReleaseList } from "@pi-controller/clusters/contract";
import type { OperationView } from "@pi-controller/operations";
import type { NodePage } from "@pi-controller/schema";
import { writeRelease } from "../../k3s/mirror.ts";
import { KUBECTL_POLL_MS, KUBERNETES_VERSION } from "../kubernetes-tools.ts";
import type { Host } from "../namespaces.ts";
import type { Cleanup } from "../peer-process.ts";
import { relayTo } from "../relay.ts";
import { waitFor } from "../wait.ts";
import { type ClusterAdmin, clusterAdmin } from "./cluster-admin.ts";
import { writeClusterImages } from "./cluster-images.ts";
import { type Command, succeeds } from "./installed-peer.ts";
import type { Machine } from "./machine.ts";
import { type MachineMesh, type MachineMeshOptions, startMachineMesh } from "./machine-mesh.ts";

/** The K3s release that the stand-in claims to be on machines. */
export const K3S_VERSION = `v${KUBERNETES_VERSION}+k3s1`;

const CLUSTER = "home";
const API_PORT = 6443;
const CREATED_WITHIN_MS = 600_000;
const PATIENTLY = { everyMs: 250 };
const IMPORT_DIRECTORY = "/var/lib/pi-controller/import";

/** The cluster `home`, which the product has created on machines. Real kubelets run its pods. */
export interface MachineCluster extends MachineMesh, ClusterAdmin {
  /** Kills one part of K3s, such as `kubelet` or `apiserver`. Resolves once its successor has been started. */
  readonly restartPart: (machine: string, part: string) => Promise<void>;
  /** Cuts a machine's power and boots it again. Resolves when its units have started. */
  readonly cutPower: (machine: string) => Promise<void>;
}

export interface MachineClusterOptions extends MachineMeshOptions {
  /** The machines' names; `pi-a` and `pi-b` by default. */
  readonly names?: readonly string[];
  /** How many of the first machines are servers; one by default. */
  readonly servers?: number;
}

/**
 * Needs `capabilities.kubernetesMachines`.
 *
 * @returns the cluster, once it accepts pods and Pi-Controller's own resources
 */
export async function startMachineCluster(
  cleanup: Cleanup,
  { names = ["pi-a", "pi-b"], servers = 1, ...options }: MachineClusterOptions = {},
): Promise<MachineCluster> {
  const mesh = await startMachineMesh(cleanup, names, options);
  await importRelease(mesh, await writeClusterRelease(cleanup));
  await createCluster(mesh, servers);
  const admin = await adminOf(cleanup, mesh, mesh.lan.addHost("laptop"), CLUSTER);
  return {
    ...mesh,
    ...admin,
    restartPart: (name, part) => restartPart(mesh.machine(name), part),
    async cutPower(name) {
      await mesh.machine(name).pullPlug();
      await mesh.machine(name).powerOn();
    },
  };
}

/** @returns the tools of a cluster's admin on `laptop`, once the cluster accepts pods and Pi-Controller's own resources */
export async function adminOf(
  cleanup: Cleanup,
  { pictl }: MachineMesh,
  laptop: Host,
  cluster: string,
): Promise<ClusterAdmin> {
  const admin = clusterAdmin(cleanup, laptop, await pictl("clusters", "kubeconfig", cluster));
  const isUsable = () =>
    admin.shell(`
      kubectl get serviceaccount/default deviceclass/pin.pi-controller.io
      kubectl wait --for=condition=Established crd/gpiopins.hardware.pi-controller.io`);
  await waitFor(`${cluster} accepts pods and pins`, isUsable, { everyMs: KUBECTL_POLL_MS });
  return admin;
}

/** @returns a directory with the files of {@link K3S_VERSION}: the stand-in as its program, and the test image */
export async function writeClusterRelease(cleanup: Cleanup): Promise<string> {
  const directory = cleanup.temporaryDirectory();
  const images = await writeClusterImages(cleanup.temporaryDirectory());
  await writeRelease(directory, K3S_VERSION, { images });
  return directory;
}

/** Gives a mesh the files of {@link writeClusterRelease}, as people without internet do. */
export async function importRelease(
  { machines: [first], command }: MachineMesh,
  directory: string,
): Promise<void> {
  await first.copy(directory, IMPORT_DIRECTORY);
  await first.run(["chown", "--recursive", "pi-controller:", IMPORT_DIRECTORY]);
  await command("POST", "k3s-releases/import", { version: K3S_VERSION });
  // The import runs in the background, and a cluster that is created meanwhile would get the program without its images.
  const isImported = async () => {
    const { transfers } = await command<ReleaseList>("GET", "k3s-releases");
    return transfers.length > 0 && transfers.every(({ state }) => state === "done");
  };
  await waitFor("the release is imported", isImported, PATIENTLY);
}

/** Has a mesh create a cluster on `machines`. Resolves when Kubernetes reports them ready. */
export async function createCluster(
  { machines, command }: { readonly machines: readonly Machine[]; readonly command: Command },
  servers: number,
  id = CLUSTER,
): Promise<OperationView> {
  const { items } = await command<NodePage>("GET", "nodes");
  const nodes = machines.map(({ name }, index) => ({
    node: items.find((node) => node.name === name)?.id,
    role: index < servers ? "server" : "agent",
  }));
  const request = { id, nodes, version: K3S_VERSION };
  const { operation } = await command<ClusterChange>("POST", "clusters", request);
  return succeeds(command, operation, CREATED_WITHIN_MS);
}

/** @returns an admin's kubeconfig with which this process, outside the machines' network, reaches a server */
export async function relayedKubeconfig(cleanup: Cleanup, server: Machine): Promise<string> {
  const port = await relayTo(cleanup, server.host, API_PORT);
  const kubeconfig = await server.run(["cat", "/etc/rancher/k3s/k3s.yaml"]);
  return kubeconfig.replace(`:${API_PORT}`, `:${port}`);
}

/** See {@link MachineCluster.restartPart}. */
export async function restartPart(machine: Machine, part: string): Promise<void> {
  const readPid = () => machine.run(["cat", `/run/k3s/${part}.pid`]);
  const pid = await readPid();
  await machine.run(["kill", "-KILL", pid]);
  await waitFor(`${part} runs again`, async () => ![pid, ""].includes(await readPid()), PATIENTLY);
}
