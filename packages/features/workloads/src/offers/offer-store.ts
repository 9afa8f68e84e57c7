import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { type Behaviour, ResourceStore, type Stored } from "@pi-controller/feature/resources";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { type ServiceOffer, type StoredOffer, serviceOffers } from "../contract/index.ts";
import { formerOffers } from "../migrations/index.ts";
import type { ClusterKey, OffersContext, OffersPorts } from "./ports.ts";

export interface OfferSide {
  readonly cluster: ClusterKey;
  readonly reportKey: string;
  readonly namespace: string;
  readonly name: string;
}

/** Versions are comparable only within one mesh, and a restore founds a new one. */
export interface OfferVersion {
  readonly mesh: string;
  readonly version: number;
}

export interface Offer extends OfferVersion, Pick<ServiceOffer, "network" | "updatedAt" | "updatedBy"> {
  /** `SOURCE/NAMESPACE/NAME/TARGET`. */
  readonly key: string;
  readonly source: OfferSide;
  readonly target: OfferSide;
}

/** In a server's own document, under `OWN`: the withdrawals for which it has cleaned its cluster up. */
const cleanupsCollection = defineCollection({
  name: "service-offer-cleanups",
  backup: { omitted: "derived" },
  schema: z.object({ digest: z.string().max(64) }),
});
export const OWN = "own";

type OfferStoreComponents = OffersContext & Pick<OffersPorts, "clusters">;

/** The offers, and whether the clusters have removed the objects of those that have ended. */
export class OfferStore {
  readonly resources: ResourceStore<StoredOffer, ServiceOffer>;
  readonly #components: OfferStoreComponents;

  constructor(components: OfferStoreComponents, behaviour: Behaviour<StoredOffer, ServiceOffer>) {
    const uidOf = (id: string) => components.clusters.find(id)?.uid;
    this.#components = components;
    this.resources = new ResourceStore<StoredOffer, ServiceOffer>(components, serviceOffers, {
      ...behaviour,
      rightsOf: (key, offer) =>
        clustersOf(key).map((name) => ({
          verb: offer ? "update" : "delete",
          resource: "service-offers",
          name,
        })),
      isCautious: (offer) => offer === undefined,
      isGone: ({ spec: { cluster, sides, to } }) =>
        sides === undefined || uidOf(cluster) !== sides.source.uid || uidOf(to) !== sides.target.uid,
      displayNameOf: (key) => key.replace(/^(.*?)\/(.*)\/(.*)$/, "of $2 of cluster $1 in cluster $3"),
      describe: ({ cluster, namespace, service, to }) =>
        `Offer of the Service ${namespace}/${service} of cluster ${cluster} in cluster ${to}`,
      recordKind: "service-offer",
      backup: { description: "Services that clusters offer each other" },
      formerly: formerOffers,
    });
  }

  observe(listener: () => void): Unsubscribe {
    return this.resources.observe(listener);
  }

  /** The version of each offer and withdrawal by key, unaffected by those that arrive later. */
  versions(): ReadonlyMap<string, OfferVersion> {
    const { resources } = this;
    const mesh = this.#components.trust.view.meshId;
    return new Map(
      resources.log.ids().map((id) => [id, { mesh, version: resources.latestOf(id)?.version ?? 0 }]),
    );
  }

  /** The offers between existing clusters, in the order of their keys. @param cluster only those from or to this one */
  active(cluster?: string): Offer[] {
    return this.resources
      .all()
      .filter(({ name }) => cluster === undefined || clustersOf(name).includes(cluster))
      .map((stored) => this.offerOf(stored));
  }

  offerOf({ changedAt, changedBy, name, spec, version }: Stored<StoredOffer>): Offer {
    const {
      cluster,
      namespace,
      network = null,
      service,
      to,
      toName = service,
      toNamespace = namespace,
    } = spec;
    const sideOf = (id: string, { reportKey = "", uid = "" } = {}) => ({ cluster: { id, uid }, reportKey });
    return {
      key: name,
      source: { ...sideOf(cluster, spec.sides?.source), namespace, name: service },
      target: { ...sideOf(to, spec.sides?.target), namespace: toNamespace, name: toName },
      network,
      mesh: this.#components.trust.view.meshId,
      version,
      updatedAt: changedAt,
      updatedBy: changedBy,
    };
  }

  /** @throws MeshError NOT_FOUND */
  requireCluster(id: string): ClusterKey {
    const cluster = this.#components.clusters.find(id);
    if (cluster === undefined) throw new MeshError("NOT_FOUND", `Cluster ${id} not found`);
    return { id, uid: cluster.uid };
  }

  /** Whether this node's cluster has an offer, or may still have the objects of one that has ended. */
  hasWorkHere(): boolean {
    const own = this.#components.clusters.ownNode.get();
    return own !== undefined && (this.active(own.cluster.id).length > 0 || this.dueCleanup() !== undefined);
  }

  /** @returns what to pass to `noteCleanup` once this server has cleaned up; undefined if there is nothing to do */
  dueCleanup(): string | undefined {
    const own = this.#components.clusters.ownNode.get();
    const digest = own?.role === "server" ? this.#digestOfEnded(own.cluster) : undefined;
    return digest === this.#cleanups.get(OWN)?.digest ? undefined : digest;
  }

  /** Whether a server has removed the objects of all the cluster's ended offers. */
  isCleanedUp(cluster: ClusterKey): boolean {
    const { documents, nodes } = this.#components;
    const digest = this.#digestOfEnded(cluster);
    const notedOn = (node: NodeId) => documents.node(node).collection(cleanupsCollection).get(OWN)?.digest;
    return digest === undefined || nodes.all().some((node) => notedOn(node) === digest);
  }

  noteCleanup(digest: string): Promise<void> {
    return this.#cleanups.put(OWN, { digest });
  }

  /** @returns undefined if no offer of the cluster has ended */
  #digestOfEnded({ id, uid }: ClusterKey): string | undefined {
    const ended = [...this.versions()]
      .filter(([key]) => clustersOf(key).includes(id) && this.resources.find(key) === undefined)
      .map(([key, { version }]) => [key, version] as const)
      .sort(([one], [other]) => (one < other ? -1 : 1));
    return ended.length === 0 ? undefined : hash("sha256", canonicalJson([uid, ended]));
  }

  get #cleanups() {
    return this.#components.documents.own.collection(cleanupsCollection);
  }
}

/** The ids of the source and the target. */
function clustersOf(key: string): [string, string] {
  const [source = "", , , target = ""] = key.split("/");
  return [source, target];
}

/** The fields that all events about an offer have. */
export function eventDataOf(key: string) {
  const [from, to] = clustersOf(key);
  return { service: key.split("/").slice(1, 3).join("/"), from, to, clusters: [from, to] };
}
