import { isDeepStrictEqual } from "node:util";
import { type CallContext, demand, endDryRun } from "@pi-controller/procedures";
import { randomInteger, SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import {
  MAX_OFFERS_PER_CLUSTER,
  type OfferIdentity,
  type OfferRequest,
  type ServiceOffer,
} from "../contract/index.ts";
import { reportKeyOnServer } from "../server-procedures.ts";
import type { OffersComponents } from "./components.ts";
import { describeOffer, eventDataOf } from "./offer-status.ts";
import { keyOf, keyOfIdentity, type Offer } from "./offer-store.ts";
import type { ClusterKey } from "./ports.ts";
import { ensureReportKey } from "./report-key.ts";
import type { Reports } from "./reports.ts";

type Content = Pick<Offer, "isWithdrawn" | "network" | "source" | "target">;

/** Edits count up in random steps, because clusters tell the versions of an offer apart only by their numbers. */
const MAX_EDIT_STEP = 500;
/** Beats at least 60 concurrent edits, and is at most 30 seconds ahead of the version that it replaces. */
const WITHDRAWAL_STEP = 30_000;

/** The procedures of offers. */
export class OfferApi {
  readonly #components: OffersComponents;
  readonly #reports: Reports;
  /** Keeps two requests from taking the same name or version. */
  readonly #changes = new SerialQueue();

  constructor(components: OffersComponents, reports: Reports) {
    this.#components = components;
    this.#reports = reports;
  }

  describe(offers: readonly Offer[]): ServiceOffer[] {
    return offers.map((offer) => this.#describe(offer));
  }

  /** @throws MeshError NOT_FOUND */
  get(identity: OfferIdentity, call: CallContext): ServiceOffer {
    const { store } = this.#components;
    const key = keyOfIdentity(identity);
    const offer = store.active().find((each) => keyOf(each) === key);
    if (offer === undefined) throw notOffered(identity);
    call.tell?.({ revision: store.records.revisionOf(key) });
    return this.#describe(offer);
  }

  /** @throws MeshError as `setServiceOffer` declares */
  async set(request: OfferRequest, call: CallContext): Promise<ServiceOffer> {
    const { events, nodes, store } = this.#components;
    const {
      cluster,
      namespace,
      network = null,
      service,
      to,
      toName = service,
      toNamespace = namespace,
    } = request;
    demand(call.requester, { verb: "update", resource: "service-offers", name: to });
    if (cluster === to)
      throw new MeshError("INVALID_ARGUMENT", `Invalid to: must be another cluster than ${cluster}`);
    const [from, into] = [store.requireCluster(cluster), store.requireCluster(to)];
    const [sourceKey, targetKey] = await Promise.all([this.#keyOf(from, call), this.#keyOf(into, call)]);
    const content: Content = {
      source: { cluster: from, reportKey: sourceKey, namespace, name: service },
      target: { cluster: into, reportKey: targetKey, namespace: toNamespace, name: toName },
      network,
      isWithdrawn: false,
    };
    const key = keyOfIdentity(request);
    return this.#changes.run(async () => {
      store.records.requireRevision(key, "The offer", call);
      const current = store.get(key);
      // A new version would interrupt the traffic until both clusters have reported on it.
      if (current !== undefined && isDeepStrictEqual({ ...current, ...content }, current)) {
        call.tell?.({ revision: store.records.revisionWith(current) });
        return this.#describe(current);
      }
      this.#requireRoom(key, content);
      const offer = await this.#write(key, content, call);
      call.tell?.({ revision: store.records.revisionWith(offer) });
      events.emit("workloads.offer.set", {
        node: nodes.self,
        data: { ...eventDataOf(offer), by: offer.updatedBy },
      });
      return this.#describe(offer);
    });
  }

  /** @throws MeshError NOT_FOUND; PERMISSION_DENIED */
  delete(identity: OfferIdentity, call: CallContext): Promise<null> {
    const { events, nodes, store } = this.#components;
    demand(call.requester, { verb: "delete", resource: "service-offers", name: identity.to });
    const key = keyOfIdentity(identity);
    return this.#changes.run(async () => {
      // A node that joined after the signature had lapsed has not accepted the offer, which the clusters still follow.
      const current = store.records.unverifiedAt(key) ?? store.get(key);
      if (current === undefined || (current.isWithdrawn && store.get(key)?.isWithdrawn !== false))
        throw notOffered(identity);
      store.records.requireRevision(key, "The offer", call);
      const { network, source, target } = current;
      const offer = await this.#write(key, { source, target, network, isWithdrawn: true }, call);
      events.emit("workloads.offer.deleted", {
        node: nodes.self,
        data: { ...eventDataOf(offer), by: offer.updatedBy },
      });
      return null;
    });
  }

  /** @returns the public report key of this server's cluster. @throws MeshError as `ClusterAccess.withApi` */
  async ownKey(cluster: string): Promise<string> {
    return (await this.#components.clusters.access.withApi(cluster, ensureReportKey)).publicKey;
  }

  #describe(offer: Offer): ServiceOffer {
    return describeOffer(offer, this.#reports, this.#components.now());
  }

  /** Any member can pose as a server, so a majority of them must answer, and all answers must agree. */
  async #keyOf(cluster: ClusterKey, call: CallContext): Promise<string> {
    const { calls, clusters, nodes } = this.#components;
    // Asking for a key creates it.
    if (call.isDryRun === true) return "";
    const servers = await clusters.claimedServers(cluster);
    const answers = await Promise.allSettled(
      servers.map((node) => calls.call(reportKeyOnServer, { node, cluster: cluster.id }, call)),
    );
    const keys = answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : []));
    if (new Set(keys).size > 1) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The servers of cluster ${cluster.id} disagree about its key. Check that you added all of them: ${servers.map((node) => nodes.nameOf(node)).join(", ")}`,
      );
    }
    if (keys[0] !== undefined && keys.length > servers.length / 2) return keys[0];
    const failure: unknown = answers.find((answer) => answer.status === "rejected")?.reason;
    throw new MeshError(
      "UNAVAILABLE",
      `Most servers of cluster ${cluster.id} have to answer, but ${keys.length} of ${servers.length} did${failure instanceof MeshError ? `. ${failure.message}` : ""}`,
    );
  }

  #requireRoom(key: string, { source, target }: Content): void {
    const othersOf = (cluster: ClusterKey) =>
      this.#components.store.active(cluster.id).filter((offer) => keyOf(offer) !== key);
    const rival = othersOf(target.cluster).find(
      (offer) =>
        offer.target.cluster.id === target.cluster.id &&
        offer.target.namespace === target.namespace &&
        offer.target.name === target.name,
    );
    if (rival !== undefined) {
      const { from, service } = eventDataOf(rival);
      throw new MeshError(
        "ALREADY_EXISTS",
        `In cluster ${target.cluster.id}, ${target.namespace}/${target.name} already leads to ${service} of cluster ${from}: choose another name`,
      );
    }
    const full = [source, target].find(({ cluster }) => othersOf(cluster).length >= MAX_OFFERS_PER_CLUSTER);
    if (full !== undefined) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `Cluster ${full.cluster.id} already takes part in ${MAX_OFFERS_PER_CLUSTER} offers, which is the limit`,
      );
    }
  }

  /**
   * A new offer's version is the time, which keeps versions rising in a restored mesh whose clusters still have the old objects.
   * So a withdrawal cannot have the usual lead of years, which the next offer would inherit. It wins because edits only count up.
   */
  #versionFor(key: string, { isWithdrawn }: Content): number {
    const { random, store } = this.#components;
    const { records } = store;
    if (isWithdrawn) return Math.max(records.newVersion(key), records.nextVersion(key) + WITHDRAWAL_STEP);
    const isEdit = store.get(key)?.isWithdrawn === false && records.unverifiedAt(key) === undefined;
    return isEdit ? records.nextVersion(key) + randomInteger(random, MAX_EDIT_STEP) : records.newVersion(key);
  }

  async #write(key: string, content: Content, call: CallContext): Promise<Offer> {
    const { now, store } = this.#components;
    const { records } = store;
    const nowMs = Math.floor(now());
    const version = this.#versionFor(key, content);
    const change = { version, updatedAt: new Date(nowMs).toISOString(), updatedBy: call.requester.userName };
    endDryRun(call);
    const offer = await records.sign({ ...content, ...change }, call);
    await records.keep(offer);
    await records.publish(key);
    return offer;
  }
}

function notOffered({ cluster, namespace, service, to }: OfferIdentity): MeshError {
  return new MeshError(
    "NOT_FOUND",
    `Cluster ${cluster} does not offer ${namespace}/${service} in cluster ${to}`,
  );
}
