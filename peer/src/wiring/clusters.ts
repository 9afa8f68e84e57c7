// Kubernetes clusters, and the features that build on them.

import type { BackupsFeature } from "@pi-controller/backups";
import { manifests } from "@pi-controller/catalog/manifests";
import { type Clusters, clustersFeature, releasesFeature } from "@pi-controller/clusters";
import type { Feature } from "@pi-controller/feature";
import { type KubernetesPorts, kubernetesFeature } from "@pi-controller/kubernetes";
import { clusterLocksFeature, JournalStorage, locksFeature } from "@pi-controller/locks";
import type { MeshAddressFeature } from "@pi-controller/mesh-address";
import type { PinsFeature } from "@pi-controller/pins";
import { openDeviceSocket } from "@pi-controller/pod-socket";
import { type ServiceOffers, serviceOffersFeature, workloadsFeature } from "@pi-controller/workloads";
import type { ContextFactory, Member } from "../member/feature-context.ts";
import { buildDateMs, ownBuild } from "../version.ts";
import { lazyDeviceRemarks } from "./device-remarks.ts";

interface ClusterNeeds {
  readonly address: MeshAddressFeature;
  readonly pins: PinsFeature;
  /** Backups and clusters need each other, so this must not be called before both exist. */
  readonly backups: () => BackupsFeature;
  /** Where an admin can put K3s releases by hand. */
  readonly importDirectory: string;
}

export interface ClusterFeatures {
  readonly clusterLocks: Feature;
  readonly clusters: Clusters;
  readonly kubernetes: ReturnType<typeof kubernetesFeature>;
  readonly locks: ReturnType<typeof locksFeature>;
  readonly offers: ServiceOffers;
  readonly releases: Feature;
  readonly workloads: Feature;
}

export function createClusterFeatures(
  member: Member,
  context: ContextFactory,
  { address, backups, importDirectory, pins }: ClusterNeeds,
): ClusterFeatures {
  const releases = releasesFeature(
    { ...context(manifests.clusters), ...member.component("files") },
    { isNeeded: (sha256) => backups().isBackup(sha256) },
    { importDirectory, env: member.env },
  );
  const clusters = clustersFeature(
    context(manifests.clusters),
    {
      releases: releases.provide,
      detectBoard: () => member.hardware.machine.detect(),
      backups: () => backups().clusters,
      virtualAddress: () => address.sharedAddresses()[0],
      addressSetup: address.setup,
      deviceRemarks: lazyDeviceRemarks(member),
      impactRemarks: async (impact, call) =>
        (await import("../member/cluster-remarks.ts")).clusterRemarks(member.procedures, impact, call),
    },
    { buildDateMs: buildDateMs() },
  );
  return {
    releases,
    clusters,
    workloads: workloadsFeature(context(manifests.workloads), clusters),
    offers: createServiceOffers(member, context, clusters),
    kubernetes: createKubernetes(member, context, { clusters, meshPins: pins.remote, ownPins: pins.local }),
    ...createLocks(context, clusters),
  };
}

function createServiceOffers(
  { host, network }: Member,
  context: ContextFactory,
  clusters: Clusters,
): ServiceOffers {
  return serviceOffersFeature(context(manifests.workloads), {
    clusters,
    kubeconfig: () => host.k3s.kubeconfig(),
    nodeKubeconfig: () => host.k3s.nodeKubeconfig(),
    connections: () => network.status().connections,
  });
}

function createKubernetes(
  { component, env, gateway, host }: Member,
  context: ContextFactory,
  ports: Omit<KubernetesPorts, "k3s" | "openSocket">,
): ReturnType<typeof kubernetesFeature> {
  return kubernetesFeature(
    context(manifests.kubernetes),
    {
      ...ports,
      k3s: host.k3s,
      openSocket: (path, device) => openDeviceSocket({ ...component("kubernetes"), gateway }, path, device),
    },
    { build: ownBuild(), env, places: host.podDevices },
  );
}

function createLocks(
  context: ContextFactory,
  clusters: Clusters,
): Pick<ClusterFeatures, "clusterLocks" | "locks"> {
  const locksContext = context(manifests.locks);
  const clusterLocks = clusterLocksFeature(locksContext, clusters.access);
  const locks = locksFeature(locksContext, {
    storage: new JournalStorage({ path: locksContext.paths.voter }),
    confirm: locksContext.confirm,
    clusterLocks: clusterLocks.backend,
  });
  return { clusterLocks, locks };
}
