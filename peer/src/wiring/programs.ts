// The features that run users' programs.

import { type AppsFeature, type AppsPorts, appsFeature } from "@pi-controller/apps";
import { manifests } from "@pi-controller/catalog/manifests";
import type { Clusters } from "@pi-controller/clusters";
import { type DeploymentsFeature, deploymentsFeature } from "@pi-controller/deployments";
import type { Feature } from "@pi-controller/feature";
import { imagesFeature } from "@pi-controller/images";
import { type JobsPorts, jobsFeature } from "@pi-controller/jobs";
import type { PersistentVolumeClaim } from "@pi-controller/kube/objects";
import type { locksFeature } from "@pi-controller/locks";
import type { PinsFeature } from "@pi-controller/pins";
import { type ContextFactory, endGrants, type Member } from "../member/feature-context.ts";
import { jobPinsPorts } from "../member/job-pins.ts";
import { ownBuild } from "../version.ts";

export function createJobs(
  member: Member,
  context: ContextFactory,
  {
    clusters,
    locks,
    pins,
    ...ports
  }: {
    readonly clusters: Clusters;
    readonly locks: ReturnType<typeof locksFeature>;
    readonly pins: PinsFeature;
  } & Pick<JobsPorts, "catchUpOnTemplate" | "templateGrants" | "unrestoredNames">,
): ReturnType<typeof jobsFeature> {
  return jobsFeature(context(manifests.jobs), {
    clusters: clusters.access,
    locks: locks.locks,
    pins: jobPinsPorts(member, pins.local),
    ...ports,
    signAsUser: (...args) => member.security.signAsUser(...args),
  });
}

/** Container images, deployments and Compose apps, which depend on each other. */
export function createApps(
  member: Member,
  context: ContextFactory,
  {
    clusters,
    pins,
    ...ports
  }: { readonly clusters: Clusters; readonly pins: PinsFeature } & Pick<
    AppsPorts,
    "backups" | "isTakingOver" | "labels" | "terminals"
  >,
): { readonly apps: AppsFeature; readonly deployments: DeploymentsFeature; readonly images: Feature } {
  const images = imagesFeature(
    context(manifests.images),
    {
      isInCluster: (node) => clusters.maintenance.clusterOf(node) !== undefined,
      ownNode: clusters.ownNode,
      imageUsers: async () => [
        ...(await deployments.imageUsers()),
        ...apps.oversight.images().map(({ app, image }) => ({ image, deployment: `${app} (Compose app)` })),
      ],
    },
    { spoolDirectory: member.config.dataDir },
  );
  const names = async () => (await import("../member/app-names.ts")).appNamesPort(member);
  const deployments: DeploymentsFeature = deploymentsFeature(context(manifests.deployments), {
    findCluster: clusters.find,
    images: images.images,
    appHosts: () => member.security.names.reservedHostNames(),
    async isNodeHost(host) {
      const port = await names();
      // A router may resolve a node's bare name too.
      return [host, `${host}.local`].some((name) => port.refusalOf(name) !== undefined);
    },
    describePins: (node, call) => pins.remote.describe(node, call),
    endGrants: (name) => endGrants(member, manifests.deployments, name),
    eventLog: member.eventLog,
    build: ownBuild(),
    kubeconfig: () => member.host.k3s.kubeconfig(),
    nodeKubeconfig: () => member.host.k3s.nodeKubeconfig(),
    clusters: clusters.access,
    ownNode: clusters.ownNode,
    repositories: {
      backupsOf: (name) => apps.clusterData.backupsOf(name),
      nodeOfTarget: (target) => apps.clusterData.nodeOfTarget(target),
      keyOfPassword: (password, call) => ports.backups.keyOfPassword(password, call),
      load: () => apps.clusterData.load(),
    },
  });
  const appsContext = context(manifests.apps);
  const apps: AppsFeature = appsFeature(
    appsContext,
    {
      ...ports,
      names,
      images: images.archives,
      endGrants: (...deleted) => endGrants(member, manifests.apps, ...deleted),
      clusters: {
        listApps: deployments.listApps,
        hosts: deployments.hosts,
        reserved: clusters.reserved,
        clusterOf: (node) => clusters.maintenance.clusterOf(node),
        observeOwn: (listener) => clusters.ownNode.observe(listener),
        async readClaim(namespace, name) {
          const { withKube } = await import("@pi-controller/kube");
          const path = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`;
          const host = { kubeconfig: () => member.host.k3s.nodeKubeconfig() };
          return (await withKube(host, (kube) => kube.get<PersistentVolumeClaim>(path))).metadata;
        },
        async listDiskClaims() {
          if (clusters.ownNode.get()?.role !== "server") return [];
          const { withKube } = await import("@pi-controller/kube");
          const { listDiskClaims } = await import("@pi-controller/kube/disk-claims");
          return withKube({ kubeconfig: () => member.host.k3s.kubeconfig() }, listDiskClaims);
        },
        backupGrantFor: deployments.backupGrantFor,
      },
    },
    {
      transferPort: appsContext.settings.appsTransferPort,
      runtimeDirectory: member.env["RUNTIME_DIRECTORY"],
    },
  );
  return { apps, deployments, images };
}
