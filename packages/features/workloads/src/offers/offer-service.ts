import { ElectedService } from "@pi-controller/kube";
import { backgroundService, SerialQueue, type Service, startAll, stopAll } from "@pi-controller/runtime";
import type { OffersComponents } from "./components.ts";
import { machineNetwork } from "./machine-network.ts";
import { NodeAnnotator } from "./node-addresses.ts";
import { OfferApi } from "./offer-api.ts";
import { OfferLeader } from "./offer-leader.ts";
import { deleteEndedOffers } from "./owned-objects.ts";
import type { Kube, OfferedPort, OffersPorts, OwnNode } from "./ports.ts";
import { entryFor, Reports } from "./reports.ts";

/** This node's part in offers. It has timers and connections only while its cluster has an offer. */
export class OfferService implements Service {
  readonly name = "service offers";
  readonly api: OfferApi;
  readonly #components: OffersComponents;
  readonly #reports: Reports;
  readonly #onReports: () => void;
  readonly #updates = new SerialQueue();
  readonly #stopping = new AbortController();
  #running:
    | { readonly place: string; readonly annotator: NodeAnnotator; readonly services: readonly Service[] }
    | undefined;
  #cleaning: Kube | undefined;

  /** @param onReports called when a cluster's report may have changed */
  constructor(components: Omit<OffersComponents, "machine"> & OffersPorts, onReports: () => void) {
    this.#onReports = onReports;
    this.#components = { machine: machineNetwork(components.isSimulated), ...components };
    this.#reports = new Reports(components);
    this.api = new OfferApi(this.#components, this.#reports);
  }

  /** A leader that crashed could not record the end of its term. */
  start(): Promise<void> {
    return this.#reports.endTerm();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#cleaning?.close();
    await this.#updates.run(() => this.#runIn(undefined));
  }

  /** Starts or stops the work for this node's cluster, and cleans up after its last offer. @throws KubeError */
  update(): Promise<void> {
    return this.#updates.run(async () => {
      if (this.#stopping.signal.aborted) return;
      const { clusters, store } = this.#components;
      const own = clusters.ownNode.get();
      const isUsed = own !== undefined && store.active(own.cluster.id).length > 0;
      await this.#runIn(isUsed ? own : undefined);
      if (!isUsed) await this.#cleanUp();
    });
  }

  offeredPorts(): OfferedPort[] {
    const { clusters, store } = this.#components;
    const cluster = clusters.ownNode.get()?.cluster.id;
    const outgoing = store.active().filter(({ source }) => source.cluster.id === cluster);
    return outgoing.flatMap((offer) => {
      const from = this.#reports.of(offer.target)?.nodes.flatMap(({ addresses }) => addresses) ?? [];
      const ports = entryFor(this.#reports.of(offer.source)?.exports, offer)?.ports ?? [];
      return ports.map(({ nodePort, protocol }) => ({
        protocol: protocol === "TCP" ? "tcp" : "udp",
        port: nodePort,
        from,
      }));
    });
  }

  noteFiltered(ports: readonly OfferedPort[] | null): void {
    this.#running?.annotator.noteFiltered(ports);
  }

  /** Whether the report of a cluster that has offers lists the ports of each outgoing one, and no others. */
  hasReportedAll(cluster: string): boolean {
    const offers = this.#components.store.active(cluster);
    const outgoing = offers.filter(({ source }) => source.cluster.id === cluster);
    const side = outgoing[0]?.source ?? offers[0]?.target;
    const exports = side && this.#reports.of(side)?.exports;
    return (
      exports?.length === outgoing.length &&
      outgoing.every((offer) => (entryFor(exports, offer)?.ports.length ?? 0) > 0)
    );
  }

  async #runIn(own: OwnNode | undefined): Promise<void> {
    const place = own && `${own.cluster.uid} ${own.kubeName}`;
    if (place === this.#running?.place) return;
    await stopAll(this.#running?.services ?? []);
    this.#running = undefined;
    if (own === undefined || place === undefined) return;
    const watch = backgroundService("watch of offered ports", (subscriptions) =>
      subscriptions.add(this.#reports.observe(this.#onReports)),
    );
    const annotator = new NodeAnnotator(this.#components, own.kubeName);
    const services = [watch, annotator, this.#election()];
    await startAll(services, this.#stopping.signal);
    this.#running = { place, annotator, services };
  }

  #election(): Service {
    const components = { ...this.#components, reports: this.#reports };
    const { caughtUp, clusters, kubeconfig, machine, nodes } = components;
    // A leader with outdated records would bring a withdrawn offer back.
    let isCaughtUp = false;
    void caughtUp.then(() => {
      isCaughtUp = true;
    });
    return new ElectedService(
      {
        ...components,
        ownNode: clusters.ownNode,
        connect: () => machine.openApi(kubeconfig),
        createService: async ({ cluster }, isLeading) =>
          new OfferLeader(components, { cluster, isLeading: () => isCaughtUp && isLeading() }),
      },
      { subject: "service offers", leaseName: "pi-controller-service-offers", identity: nodes.self },
    );
  }

  /** Every server does this for itself, because the one that led may never return. */
  async #cleanUp(): Promise<void> {
    const { kubeconfig, machine, store } = this.#components;
    await this.#reports.withdraw();
    const due = store.dueCleanup();
    if (due === undefined || this.#stopping.signal.aborted) return;
    this.#cleaning = machine.openApi(kubeconfig);
    try {
      await deleteEndedOffers(this.#cleaning, store);
    } finally {
      this.#cleaning.close();
    }
    await store.noteCleanup(due);
  }
}
