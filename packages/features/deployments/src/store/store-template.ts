import type { Child, LiveChild } from "../runtime/children.ts";
import type { EnvVar, PodAdditions } from "../runtime/extension.ts";
import type { Replica, StoreContainer, Topology } from "./topology.ts";

/** A store whose Secret and Services exist. */
export interface PlacedStore {
  readonly name: string;
  readonly secret: LiveChild;
  /** The cluster IP of the Service for functions. */
  readonly ip: string;
  readonly replicas: readonly Replica[];
  readonly topology: Topology;
  /** The size of each replica's volume. */
  readonly volumeBytes: number;
}

/** The engine-specific parts of a store's Kubernetes objects. */
export interface StoreTemplate {
  /** The content of a new store's Secret. */
  createCredentials(): Promise<Readonly<Record<string, string>>>;
  /** Further objects that the pods need. */
  children?(store: PlacedStore, find: (name: string) => LiveChild | undefined): Promise<Child[]>;
  containers(store: PlacedStore): StoreContainer[];
  /** Gives the store's containers their credentials. */
  serverAccess(store: PlacedStore): PodAdditions;
  /** Gives functions `STORE_URL` and their credentials. */
  clientAccess(store: PlacedStore): PodAdditions;
}

export function secretVariable(name: string, secret: string, key: string): EnvVar {
  return { name, valueFrom: { secretKeyRef: { name: secret, key } } };
}

/** The body of a Secret that cannot be changed. */
export function secretBody(values: Readonly<Record<string, string>>): object {
  const encoded = Object.entries(values).map(([key, value]) => [key, Buffer.from(value).toString("base64")]);
  return { immutable: true, data: Object.fromEntries(encoded) };
}
