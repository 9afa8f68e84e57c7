import { isIPv6 } from "node:net";
import { urlHost } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { ownership } from "../operator/child-manifest.ts";
import { workloadHealth } from "../operator/workload-health.ts";
import type { Child } from "../runtime/children.ts";
import type { RuntimeExtension, RuntimeView } from "../runtime/extension.ts";
import type { StoreSpec } from "../runtime/spec.ts";
import { disruptionBudget, workloadLabels } from "../templates/pod.ts";
import { refuseStoreChange, type StoreEngine, volumeBytesOf } from "./engines.ts";
import { etcdTemplate } from "./etcd/template.ts";
import { type FindChild, findReplicas, PORTS, recordedLayout, replicaHosts, storeName } from "./location.ts";
import { statefulSet } from "./stateful-set.ts";
import { type PlacedStore, type StoreTemplate, secretBody } from "./store-template.ts";
import { needsRouting, POD_NAME_LABEL, routedPrimary } from "./valkey/primary-routing.ts";
import { valkeyTemplate } from "./valkey/template.ts";

const TEMPLATES: Readonly<Record<StoreEngine, StoreTemplate>> = {
  valkey: valkeyTemplate,
  etcd: etcdTemplate,
};
/** Longer than a function's, because replicas also wait for each other. */
const STARTUP_SECONDS = 45;

/** Adds the object store to a ClassRuntime: first its Secret and Services, and once they exist, its pods. */
export const storeExtension: Required<RuntimeExtension> = {
  async children(view) {
    const { runtime } = view;
    const spec = runtime.spec.store;
    if (spec === undefined) return [];
    const first = [await secret(view, spec), ...services(view, spec)];
    const store = placedStore(view, spec);
    if (store === undefined) return first;
    const template = TEMPLATES[spec.engine];
    return [
      ...first,
      ...((await template.children?.(store, (name) => view.child("Secret", name))) ?? []),
      statefulSet(runtime, spec, { store, template }),
      ...(spec.replicas > 1 ? [disruptionBudget(runtime, store.name)] : []),
    ];
  },

  podAdditions(view) {
    const spec = view.runtime.spec.store;
    const store = spec && placedStore(view, spec);
    if (spec === undefined || store === undefined) return {};
    const access = TEMPLATES[spec.engine].clientAccess(store);
    const env = [
      { name: "STORE_ENGINE", value: spec.engine },
      { name: "STORE_HOST", value: store.ip },
      { name: "STORE_PORT", value: String(store.topology.clientPort) },
      { name: "STORE_REPLICAS", value: String(spec.replicas) },
    ];
    return { ...access, env: [...env, ...(access.env ?? [])] };
  },

  storeStatus(view) {
    const spec = view.runtime.spec.store;
    if (spec === undefined) return undefined;
    const name = storeName(view.runtime.metadata.name);
    const health = workloadHealth(view, {
      kind: "StatefulSet",
      name,
      minReplicas: spec.replicas,
      startupSeconds: STARTUP_SECONDS,
    });
    const ip = view.child("Service", name)?.spec?.clusterIP;
    if (ip === undefined) return health;
    const status = { ...health, address: `${urlHost(ip)}:${PORTS[spec.engine].clientPort}` };
    if (health.state !== "Available" || !needsRouting(spec) || routedPrimary(view) !== undefined)
      return status;
    const message = `Service ${name} does not point to the primary yet`;
    return { ...status, state: "Progressing", reason: "FindingPrimary", message };
  },
};

function placedStore(view: RuntimeView, spec: StoreSpec): PlacedStore | undefined {
  const name = storeName(view.runtime.metadata.name);
  const secret = view.child("Secret", name);
  // The Services of a deleted ClassRuntime with the same name are about to be removed, and replicas that start with their
  // addresses would never find each other.
  const find: FindChild = (kind, wanted) => {
    const live = view.child(kind, wanted);
    return live && ownership(view.runtime, live) !== "leftover" ? live : undefined;
  };
  const ip = find("Service", name)?.spec?.clusterIP;
  const replicas = findReplicas(find, name, spec.replicas);
  if (secret === undefined || ip === undefined || replicas === undefined) return undefined;
  const hosts = replicas.map(({ host }) => host);
  const topology = { hosts, listenAddress: isIPv6(ip) ? "::" : "0.0.0.0", ...PORTS[spec.engine] };
  return { name, secret, ip, replicas, topology, volumeBytes: volumeBytesOf(spec) };
}

/** @throws MeshError FAILED_PRECONDITION if the spec does not match the volumes that exist */
async function secret(view: RuntimeView, spec: StoreSpec): Promise<Child> {
  const name = storeName(view.runtime.metadata.name);
  const labels = workloadLabels(view.runtime, name);
  const child = { kind: "Secret", name, labels, isCreatedOnce: true, isRetained: true } as const;
  const live = view.child("Secret", name);
  if (live === undefined) {
    const { engine, replicas, size, storageClassName } = spec;
    const layout = JSON.stringify({ engine, replicas, size, storageClassName });
    return { ...child, body: secretBody({ layout, ...(await TEMPLATES[engine].createCredentials()) }) };
  }
  const layout = recordedLayout(live);
  const refusal = layout
    ? refuseStoreChange(layout, spec)
    : `Secret ${name} does not describe an object store`;
  if (refusal !== undefined) throw new MeshError("FAILED_PRECONDITION", refusal);
  return { ...child, body: {} };
}

function services({ runtime }: RuntimeView, spec: StoreSpec): Child[] {
  const name = storeName(runtime.metadata.name);
  const labels = workloadLabels(runtime, name);
  const client = { name: "client", port: PORTS[spec.engine].clientPort };
  const peer = { name: "peer", port: PORTS[spec.engine].peerPort };
  const service = (name: string, spec: object): Child => ({ kind: "Service", name, labels, body: { spec } });
  // Replicas have to reach each other in order to become ready.
  const ownService = (host: string) =>
    service(host, {
      selector: { [POD_NAME_LABEL]: host },
      ports: [client, peer],
      publishNotReadyAddresses: true,
    });
  return [
    service(name, { ports: [client], ...(!needsRouting(spec) && { selector: labels }) }),
    ...(spec.replicas > 1 ? replicaHosts(name, spec.replicas).map(ownService) : []),
  ];
}
