// The names of a store's Kubernetes objects, and how a client finds the store through them.
import { parseJson } from "@pi-controller/schema";
import type { LiveChild } from "../runtime/children.ts";
import { objectName, WORKLOAD_LABEL } from "../runtime/names.ts";
import { storeSchema } from "../runtime/spec.ts";
import type { StoreEngine, StoreLayout } from "./engines.ts";
import type { EtcdLocation } from "./etcd/etcd-store.ts";
import type { Replica, Topology } from "./topology.ts";
import type { ValkeyLocation } from "./valkey/sentinels.ts";

export const PORTS: Readonly<Record<StoreEngine, Pick<Topology, "clientPort" | "peerPort">>> = {
  valkey: { clientPort: 6379, peerPort: 26379 },
  etcd: { clientPort: 2379, peerPort: 2380 },
};

export type StoreLocation = ValkeyLocation | EtcdLocation;

/** Looks up one of the store's objects by name. */
export type FindChild = (kind: "Secret" | "Service", name: string) => LiveChild | undefined;

/** The name of the StatefulSet, of the Service for functions, and of the Secret. Volumes are found by it, so it must not change. */
export function storeName(runtimeName: string): string {
  return objectName(runtimeName, "object", "store");
}

/** A URL query that selects the store's objects. */
export function storeSelector(name: string): string {
  return `labelSelector=${encodeURIComponent(`${WORKLOAD_LABEL}=${name}`)}`;
}

/** The pods' names, which are also their host names and, in a replicated store, the names of their own Services. */
export function replicaHosts(name: string, replicas: number): string[] {
  return Array.from({ length: replicas }, (_, ordinal) => `${name}-${ordinal}`);
}

/** @returns undefined until all Services exist */
export function findReplicas(find: FindChild, name: string, count: number): Replica[] | undefined {
  const replicas = replicaHosts(name, count).flatMap((host) => {
    const ip = find("Service", count === 1 ? name : host)?.spec?.clusterIP;
    return ip === undefined ? [] : [{ host, ip }];
  });
  return replicas.length === count ? replicas : undefined;
}

export function secretValue({ data }: LiveChild, key: string): string {
  return Buffer.from(data?.[key] ?? "", "base64").toString();
}

/** The layout of the volumes, which the Secret records because it outlives the ClassRuntime just as they do. */
export function recordedLayout(secret: LiveChild): StoreLayout | undefined {
  return storeSchema.safeParse(parseJson(secretValue(secret, "layout"))).data;
}

/** @returns undefined until the Secret and the Services exist */
export function locateStore(find: FindChild, name: string): StoreLocation | undefined {
  const secret = find("Secret", name);
  const layout = secret && recordedLayout(secret);
  const replicas = layout && findReplicas(find, name, layout.replicas);
  if (secret === undefined || layout === undefined || replicas === undefined) return undefined;
  const value = (key: string) => secretValue(secret, key);
  if (layout.engine === "valkey")
    return { engine: "valkey", replicas, ...PORTS.valkey, password: value("password") };
  const tls = { ca: value("ca.crt"), cert: value("client.crt"), key: value("client.key") };
  return { engine: "etcd", replicas, clientPort: PORTS.etcd.clientPort, tls };
}
