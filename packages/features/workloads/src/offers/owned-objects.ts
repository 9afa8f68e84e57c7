// The Services and EndpointSlices that offers own: how they are recognized, written and deleted.

import { hash } from "node:crypto";
import { KubeError, unlessNotFound } from "@pi-controller/kube";
import type { EndpointSlice, KubeObject, KubeService } from "@pi-controller/kube/objects";
import type { ServiceSpec, SliceContent } from "./kube-types.ts";
import { type Offer, type OfferStore, type OfferVersion } from "./offer-store.ts";
import type { Kube } from "./ports.ts";

/** Its value is derived from the object's own name, so a copy that a user saves under another name is not ours. */
const OWNED_LABEL = "pi-controller.io/service-offer";
const OFFER_ANNOTATION = "pi-controller.io/offer";
const VERSION_ANNOTATION = "pi-controller.io/offer-version";
const MESH_ANNOTATION = "pi-controller.io/offer-mesh";
const SERVICE_NAME_LABEL = "kubernetes.io/service-name";
/** Forbidden, for example by a quota; no such namespace; invalid. A retry does not help soon. */
const REFUSALS: ReadonlySet<number> = new Set([400, 403, 404, 422]);

const GROUPS = { services: "/api/v1", endpointslices: "/apis/discovery.k8s.io/v1" } as const;
export type Kind = keyof typeof GROUPS;

export interface ObjectName {
  readonly namespace?: string;
  readonly name: string;
}

export function listPathOf(kind: Kind): string {
  return `${GROUPS[kind]}/${kind}`;
}

function collectionOf(kind: Kind, { namespace }: ObjectName): string {
  return `${GROUPS[kind]}/namespaces/${namespace}/${kind}`;
}

export function nameOf({ name, namespace }: ObjectName): string {
  return `${namespace}/${name}`;
}

export function shortHash(text: string): string {
  return hash("sha256", text).slice(0, 10);
}

interface Owner {
  readonly key: string;
  /** Undefined if release 0.4.0 or an earlier one wrote the object. */
  readonly mesh: string | undefined;
  readonly version: number;
}

/** Whether an object was written for a later version than this one. */
function isAhead(owner: Owner, { mesh, version }: OfferVersion): boolean {
  return (owner.mesh ?? mesh) === mesh && owner.version > version;
}

/** @returns the offer for which we wrote an object; undefined if it is not ours */
export function ownerOf({ metadata }: KubeObject): Owner | undefined {
  const { annotations = {}, labels = {} } = metadata;
  const key = annotations[OFFER_ANNOTATION];
  if (key === undefined || labels[OWNED_LABEL] !== shortHash(nameOf(metadata))) return undefined;
  return { key, mesh: annotations[MESH_ANNOTATION], version: Number(annotations[VERSION_ANNOTATION]) || 0 };
}

/** Whether an object is ours, and this node knows its offer well enough to delete it. A missing record deletes nothing. */
function mayDelete(object: KubeObject, versions: ReadonlyMap<string, OfferVersion>): boolean {
  const owner = ownerOf(object);
  if (owner === undefined || object.metadata.deletionTimestamp !== undefined) return false;
  const known = versions.get(owner.key);
  return known !== undefined && !isAhead(owner, known);
}

/** The IPv4 slices of a Service, in the order of their names. */
export function slicesOf(service: ObjectName, slices: readonly EndpointSlice[]): EndpointSlice[] {
  return slices
    .filter(({ addressType }) => addressType === "IPv4")
    .filter(({ metadata }) => metadata.namespace === service.namespace)
    .filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === service.name)
    .toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
}

/** @throws KubeError, with status 409 if the object has changed since it was read */
export function deleteObject(
  kube: Pick<Kube, "delete">,
  kind: Kind,
  { metadata }: KubeObject,
): Promise<void> {
  const preconditions = { resourceVersion: metadata.resourceVersion };
  return kube.delete(`${collectionOf(kind, metadata)}/${metadata.name}`, { preconditions });
}

/** Deletes the objects of all offers that have ended. It needs no leader. @throws KubeError */
export async function deleteEndedOffers(
  kube: Kube,
  store: Pick<OfferStore, "active" | "versions">,
): Promise<void> {
  for (const kind of ["services", "endpointslices"] as const) {
    // A simulated cluster has neither kind.
    const list = await kube
      .get<{ items: readonly KubeObject[] }>(`${listPathOf(kind)}?labelSelector=${OWNED_LABEL}`)
      .catch(unlessNotFound);
    for (const object of list?.items ?? []) {
      const isActive = store.active().some((offer) => offer.key === ownerOf(object)?.key);
      if (!isActive && mayDelete(object, store.versions())) await deleteObject(kube, kind, object);
    }
  }
}

/** A write that only a user can make possible. Its message is for that user. */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

/** The part of a watch that follows our own writes. */
interface Cache<T> {
  readonly items: readonly T[];
  remember(object: T): void;
  forget(object: T): void;
}

export interface ObjectWriterComponents {
  readonly kube: Pick<Kube, "create" | "delete" | "replace">;
  readonly services: Cache<KubeService>;
  readonly slices: Cache<EndpointSlice>;
  readonly versions: ReadonlyMap<string, OfferVersion>;
}

/**
 * Writes the objects of one pass, and then deletes those of ours that it neither wrote nor kept. Every write is conditional,
 * so a leader with an old view fails instead of overwriting a user's object. Writing what is already there makes no request.
 */
export class ObjectWriter {
  readonly #components: ObjectWriterComponents;
  readonly #cluster: string;
  readonly #keptUids = new Set<string>();

  /** @param cluster its id, for messages */
  constructor(components: ObjectWriterComponents, cluster: string) {
    this.#components = components;
    this.#cluster = cluster;
  }

  /** @param spec must spell out Kubernetes' defaults for the fields of `ServiceSpec`. @throws Refusal; KubeError */
  async service(offer: Offer, name: ObjectName, spec: ServiceSpec): Promise<KubeService> {
    const { kube, services } = this.#components;
    let found = this.#find("Service", services, name, offer);
    // Kubernetes keeps the slices of a selector that is removed, and mixes ours with those of one that is added.
    if (found !== undefined && (found.spec.selector === undefined) !== (spec.selector === undefined)) {
      await deleteObject(kube, "services", found);
      services.forget(found);
      found = undefined;
    }
    const isSame = found !== undefined && specText(found.spec) === specText(spec);
    // An update keeps the cluster IP, and the node port of each port name.
    return this.#write("services", services, { offer, name, found, isSame, body: { spec } });
  }

  /** Gives a Service without a selector its endpoints. @throws Refusal; KubeError */
  async slices(
    offer: Offer,
    { metadata: service }: KubeService,
    contents: readonly SliceContent[],
  ): Promise<void> {
    const { slices } = this.#components;
    const labels = {
      [SERVICE_NAME_LABEL]: service.name,
      "endpointslice.kubernetes.io/managed-by": "pi-controller.io",
    };
    const ownerReferences = [{ apiVersion: "v1", kind: "Service", name: service.name, uid: service.uid }];
    for (const [index, content] of contents.entries()) {
      const name = { namespace: service.namespace ?? "", name: `${service.name}-offer-${index}` };
      const found = this.#find("EndpointSlice", slices, name, offer);
      const isSame =
        found?.metadata.ownerReferences?.[0]?.uid === service.uid &&
        found.metadata.labels?.[SERVICE_NAME_LABEL] === service.name &&
        sliceText(found) === sliceText(content);
      const body = { addressType: "IPv4", ...content };
      await this.#write("endpointslices", slices, {
        offer,
        name,
        found,
        isSame,
        body,
        labels,
        ownerReferences,
      });
    }
  }

  /** Leaves an object as it is, if it belongs to this offer. */
  keep(offer: Offer, object: KubeObject | undefined): void {
    if (object !== undefined && ownerOf(object)?.key === offer.key) this.#keptUids.add(object.metadata.uid);
  }

  /** @throws KubeError */
  async prune(): Promise<void> {
    const { kube, services, slices, versions } = this.#components;
    const pruneAll = async <T extends KubeObject>(kind: Kind, cache: Cache<T>) => {
      for (const object of cache.items) {
        if (this.#keptUids.has(object.metadata.uid) || !mayDelete(object, versions)) continue;
        await deleteObject(kube, kind, object);
        cache.forget(object);
      }
    };
    await pruneAll("endpointslices", slices);
    await pruneAll("services", services);
  }

  #find<T extends KubeObject>(kind: string, cache: Cache<T>, name: ObjectName, offer: Offer): T | undefined {
    const found = cache.items.find(({ metadata }) => nameOf(metadata) === nameOf(name));
    if (found === undefined) return undefined;
    const owner = ownerOf(found);
    if (owner?.key === offer.key && !isAhead(owner, offer)) return found;
    throw new Refusal(
      `Cluster ${this.#cluster} already has the ${kind} ${nameOf(name)}${owner === undefined ? "" : ", from another offer"}. Delete it, or choose another name`,
    );
  }

  async #write<T extends KubeObject>(kind: Kind, cache: Cache<T>, write: Write<T>): Promise<T> {
    const { kube } = this.#components;
    const { body, found, isSame, labels, name, offer, ownerReferences } = write;
    this.keep(offer, found);
    if (found !== undefined && isSame && ownerOf(found)?.version === offer.version) return found;
    const metadata = {
      ...found?.metadata,
      ...name,
      ...(ownerReferences && { ownerReferences }),
      labels: {
        ...found?.metadata.labels,
        ...labels,
        "app.kubernetes.io/managed-by": "pi-controller",
        [OWNED_LABEL]: shortHash(nameOf(name)),
      },
      annotations: {
        ...found?.metadata.annotations,
        [OFFER_ANNOTATION]: offer.key,
        [MESH_ANNOTATION]: offer.mesh,
        [VERSION_ANNOTATION]: String(offer.version),
      },
    };
    const path = collectionOf(kind, name);
    try {
      const written = await (found === undefined
        ? kube.create<T>(path, { metadata, ...body })
        : kube.replace<T>(`${path}/${name.name}`, { metadata, ...body }));
      cache.remember(written);
      this.keep(offer, written);
      return written;
    } catch (error) {
      if (!(error instanceof KubeError && REFUSALS.has(error.status))) throw error;
      if (error.status !== 404)
        throw new Refusal(`Cluster ${this.#cluster} refused it: ${error.message}`.slice(0, 300));
      // The object has just been deleted, and the next pass creates it.
      if (found !== undefined) throw error;
      throw new Refusal(
        `Cluster ${this.#cluster} has no namespace ${name.namespace}. Create it, or choose another one`,
      );
    }
  }
}

interface Write<T> {
  readonly offer: Offer;
  readonly name: ObjectName;
  readonly found: T | undefined;
  /** Whether `found` already has the content of `body`. */
  readonly isSame: boolean;
  readonly body: object;
  readonly labels?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly object[];
}

/** The fields that decide where traffic goes, as text to compare. */
function specText(spec: ServiceSpec): string {
  return JSON.stringify([
    spec.type,
    Object.entries(spec.selector ?? {}).sort(([one], [other]) => (one < other ? -1 : 1)),
    spec.ports?.map(({ appProtocol, name, port, protocol, targetPort }) => [
      name,
      protocol,
      appProtocol,
      port,
      targetPort,
    ]),
    spec.sessionAffinity,
    spec.externalTrafficPolicy,
    spec.internalTrafficPolicy,
    spec.publishNotReadyAddresses,
    spec.externalIPs,
  ]);
}

function sliceText({ endpoints, ports }: SliceContent): string {
  return JSON.stringify([
    (ports ?? []).map(({ name, port, protocol }) => [name ?? "", protocol, port]),
    (endpoints ?? []).map(({ addresses, conditions }) => [addresses, conditions?.ready !== false]),
  ]);
}
