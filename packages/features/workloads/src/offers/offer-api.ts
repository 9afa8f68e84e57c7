import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import {
  MAX_OFFERS_PER_CLUSTER,
  type ServiceOffer,
  type StoredOffer,
  serviceOffers,
} from "../contract/index.ts";
import { reportKeyOnServer } from "../server-procedures.ts";
import type { OffersComponents } from "./components.ts";
import { describeOffer } from "./offer-status.ts";
import { eventDataOf, type Offer } from "./offer-store.ts";
import type { ClusterKey } from "./ports.ts";
import { ensureReportKey } from "./report-key.ts";
import type { Reports } from "./reports.ts";

/** Checks and describes offers, which needs their clusters. */
export class OfferApi {
  readonly #components: OffersComponents;
  readonly #reports: Reports;

  constructor(components: OffersComponents, reports: Reports) {
    this.#components = components;
    this.#reports = reports;
  }

  describe(offer: Offer): ServiceOffer {
    return describeOffer(offer, this.#reports, this.#components.now());
  }

  /** @returns the offer with its defaults, and with the present keys of both clusters. @throws MeshError as `setServiceOffer` declares */
  async check(request: StoredOffer, call: CallContext): Promise<StoredOffer> {
    const { store } = this.#components;
    const { cluster, namespace, service, to, toName = service, toNamespace = namespace } = request;
    if (cluster === to)
      throw new MeshError("INVALID_ARGUMENT", `Invalid to: must be another cluster than ${cluster}`);
    const [from, into] = [store.requireCluster(cluster), store.requireCluster(to)];
    const offer = { ...request, toNamespace, toName };
    this.#requireRoom(offer);
    const sideOf = async (each: ClusterKey) => ({ uid: each.uid, reportKey: await this.#keyOf(each, call) });
    const [source, target] = await Promise.all([sideOf(from), sideOf(into)]);
    return { ...offer, sides: { source, target } };
  }

  /** @returns the public report key of this server's cluster. @throws MeshError as `ClusterAccess.withApi` */
  async ownKey(cluster: string): Promise<string> {
    return (await this.#components.clusters.access.withApi(cluster, ensureReportKey)).publicKey;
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

  #requireRoom(offer: StoredOffer): void {
    const { cluster, to, toName, toNamespace } = offer;
    const othersOf = (id: string) =>
      this.#components.store.active(id).filter(({ key }) => key !== serviceOffers.nameOf(offer));
    const rival = othersOf(to).find(
      ({ target }) => target.cluster.id === to && target.namespace === toNamespace && target.name === toName,
    );
    if (rival !== undefined) {
      const { from, service } = eventDataOf(rival.key);
      throw new MeshError(
        "ALREADY_EXISTS",
        `In cluster ${to}, ${toNamespace}/${toName} already leads to ${service} of cluster ${from}: choose another name`,
      );
    }
    const full = [cluster, to].find((id) => othersOf(id).length >= MAX_OFFERS_PER_CLUSTER);
    if (full !== undefined) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `Cluster ${full} already takes part in ${MAX_OFFERS_PER_CLUSTER} offers, which is the limit`,
      );
    }
  }
}
