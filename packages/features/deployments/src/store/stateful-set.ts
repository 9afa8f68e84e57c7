import type { Child } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import type { StoreSpec } from "../runtime/spec.ts";
import { containerSecurity, podIsolation, podScheduling, workloadLabels } from "../templates/pod.ts";
import { ENGINES } from "./engines.ts";
import type { PlacedStore, StoreTemplate } from "./store-template.ts";

const DATA_DIRECTORY = "/data";
/** The user of the official Valkey image. etcd runs as any user. */
const USER_ID = 999;
const SIDECAR_RESOURCES = { requests: { cpu: "10m", memory: "8Mi" } };

export function statefulSet(
  runtime: ClassRuntime,
  spec: StoreSpec,
  { store, template }: { readonly store: PlacedStore; readonly template: StoreTemplate },
): Child {
  const { name, replicas, volumeBytes } = store;
  const labels = workloadLabels(runtime, name);
  const { env = [], volumes = [] } = template.serverAccess(store);
  const requests = { cpu: "50m", memory: formatBytes(ENGINES[spec.engine].memoryRequestBytes) };
  const containers = template.containers(store).map((container, index) => ({
    ...container,
    image: spec.image ?? ENGINES[spec.engine].image,
    imagePullPolicy: "IfNotPresent",
    workingDir: DATA_DIRECTORY,
    env: [
      { name: "POD_NAME", valueFrom: { fieldRef: { apiVersion: "v1", fieldPath: "metadata.name" } } },
      ...env,
      ...(container.env ?? []),
    ],
    resources: index === 0 ? (spec.resources ?? { requests }) : SIDECAR_RESOURCES,
    volumeMounts: [
      { name: "data", mountPath: DATA_DIRECTORY },
      ...volumes.map(({ name, mountPath }) => ({ name, mountPath, readOnly: true })),
    ],
    securityContext: { ...containerSecurity, capabilities: { drop: ["ALL"] }, readOnlyRootFilesystem: true },
  }));
  const pod = {
    ...podIsolation,
    ...podScheduling(spec.placement, name, { isOnePerNode: true, isTiedToNode: true }),
    // Replicas know each other by name, which survives new addresses and needs no cluster DNS.
    ...(replicas.length > 1 && { hostAliases: replicas.map(({ host, ip }) => ({ ip, hostnames: [host] })) }),
    securityContext: { runAsNonRoot: true, runAsUser: USER_ID, runAsGroup: USER_ID, fsGroup: USER_ID },
    containers,
    ...(volumes.length > 0 && { volumes: volumes.map(({ name, source }) => ({ name, ...source })) }),
  };
  const claim = {
    accessModes: ["ReadWriteOnce"],
    storageClassName: spec.storageClassName,
    resources: { requests: { storage: formatBytes(volumeBytes) } },
  };
  const body = {
    spec: {
      replicas: replicas.length,
      serviceName: name,
      // No replica becomes ready without a majority.
      podManagementPolicy: "Parallel",
      minReadySeconds: 5,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    },
  };
  return { kind: "StatefulSet", name, labels, body };
}

/** In whole mebibytes or gibibytes, as Kubernetes would write it. */
function formatBytes(bytes: number): string {
  const mebibytes = Math.ceil(bytes / 1024 ** 2);
  return mebibytes % 1024 === 0 ? `${mebibytes / 1024}Gi` : `${mebibytes}Mi`;
}
