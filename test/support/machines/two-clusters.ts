import type { Host } from "../namespaces.ts";
import type { Cleanup } from "../peer-process.ts";
import type { ClusterAdmin } from "./cluster-admin.ts";
import { adminOf, createCluster, importRelease, writeClusterRelease } from "./machine-cluster.ts";
import { type MachineMesh, startMachineMesh } from "./machine-mesh.ts";

/** The machines of each cluster. The first one is its server. */
const CLUSTERS = { home: ["pi-a", "pi-b", "pi-c"], edge: ["pi-d"] } as const;
const VOLUMES_PER_NODE = 6;
const STORAGE_CLASS = "local";

/** One mesh with two clusters, whose pods are run by real kubelets. */
export interface TwoClusters extends MachineMesh {
  /** The server pi-a, and the agents pi-b and pi-c. */
  readonly home: ClusterAdmin;
  /** The server pi-d. */
  readonly edge: ClusterAdmin;
  /** A host on the machines' network that is not in the mesh. */
  readonly laptop: Host;
}

/** Needs `capabilities.kubernetesMachines`. @returns the clusters, once they accept pods and volume claims */
export async function startTwoClusters(cleanup: Cleanup): Promise<TwoClusters> {
  const mesh = await startMachineMesh(cleanup, Object.values(CLUSTERS).flat());
  await importRelease(mesh, await writeClusterRelease(cleanup));
  const laptop = mesh.lan.addHost("laptop");
  const start = async (id: keyof typeof CLUSTERS): Promise<ClusterAdmin> => {
    await createCluster({ ...mesh, machines: CLUSTERS[id].map(mesh.machine) }, 1, id);
    const admin = await adminOf(cleanup, mesh, laptop, id);
    await addVolumes(mesh, admin, CLUSTERS[id]);
    return admin;
  };
  const [home, edge] = await Promise.all([start("home"), start("edge")]);
  return { ...mesh, home, edge, laptop };
}

/** K3s provisions a directory on the pod's node for each claim. These clusters have no provisioner, so they get a fixed stock. */
export async function addVolumes(
  mesh: MachineMesh,
  admin: ClusterAdmin,
  nodes: readonly string[],
): Promise<void> {
  const numbers = Array.from({ length: VOLUMES_PER_NODE }, (_, index) => index);
  for (const node of nodes) {
    await mesh.machine(node).run(["mkdir", "--parents", "--mode=0777", ...numbers.map(volumePath)]);
  }
  const storageClass = {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: STORAGE_CLASS, annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    provisioner: "kubernetes.io/no-provisioner",
    volumeBindingMode: "WaitForFirstConsumer",
  };
  await admin.apply([
    storageClass,
    ...nodes.flatMap((node) => numbers.map((number) => volume(node, number))),
  ]);
}

function volumePath(number: number): string {
  return `/var/lib/rancher/k3s/storage/${number}`;
}

function volume(node: string, number: number): object {
  const onNode = { key: "kubernetes.io/hostname", operator: "In", values: [node] };
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: `${node}-${number}` },
    spec: {
      storageClassName: STORAGE_CLASS,
      capacity: { storage: "100Gi" },
      accessModes: ["ReadWriteOnce"],
      local: { path: volumePath(number) },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  };
}
