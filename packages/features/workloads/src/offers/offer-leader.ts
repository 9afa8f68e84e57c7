import type { KubeError, KubeObject } from "@pi-controller/kube";
import type { EndpointSlice, KubeNode, KubeService } from "@pi-controller/kube/objects";
import { KubeWatch } from "@pi-controller/kube/watch";
import { isGone } from "@pi-controller/procedures";
import { Reconciler, repeat, type Service, Subscriptions } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { MAX_OFFERED_PORTS } from "../contract/index.ts";
import type { OffersComponents } from "./components.ts";
import { type ClusterObjects, exportService, failedExport } from "./export-service.ts";
import { importReport, importService } from "./import-service.ts";
import { describeNode } from "./node-addresses.ts";
import { eventDataOf, type Offer } from "./offer-store.ts";
import { listPathOf, ObjectWriter } from "./owned-objects.ts";
import { PortChecks } from "./port-checks.ts";
import type { ClusterKey, Kube } from "./ports.ts";
import { ensureReportKey, type ReportKey } from "./report-key.ts";
import {
  type ExportReport,
  entryFor,
  type ImportReport,
  MAX_REPORTED_NODES,
  type Reports,
} from "./reports.ts";

/** Changes within this time share a pass, and so a write to the card. */
const DEBOUNCE_MS = 100;
/** For what nothing announces: a new namespace, a raised quota, another connection to a node, a port check that is due. */
const RESYNC_MS = 5_000;
/** How often to read the key again, so that deleting its Secret replaces it. */
const KEY_MS = 60_000;

export interface LeaderOptions {
  readonly cluster: ClusterKey;
  readonly isLeading: () => boolean;
}

/** One term of a cluster's leader. It reconciles this cluster's side of every offer, and reports what it finds. */
export class OfferLeader implements Service {
  readonly name = "controller of service offers";
  readonly #components: OffersComponents & { readonly reports: Reports };
  readonly #options: LeaderOptions;
  readonly #kube: Kube;
  readonly #passes: Reconciler;
  readonly #checks: PortChecks;
  readonly #subscriptions = new Subscriptions();
  /** By path: null once the list has been read, or why the API refuses it. */
  readonly #lists = new Map<string, KubeError | null>();
  readonly #services: KubeWatch<KubeService>;
  readonly #slices: KubeWatch<EndpointSlice>;
  readonly #nodes: KubeWatch<KubeNode>;
  /** By offer: the version and state that users were last told about. */
  readonly #announced = new Map<string, string>();
  #key: { readonly value: ReportKey; readonly readMs: number } | undefined;

  constructor(components: OffersComponents & { readonly reports: Reports }, options: LeaderOptions) {
    this.#components = components;
    this.#options = options;
    this.#kube = components.machine.openApi(components.kubeconfig);
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not update the offered Services; retrying",
      logLevel: "info",
      debounceMs: DEBOUNCE_MS,
    });
    this.#checks = new PortChecks({ ...components, onResult: () => this.#passes.trigger() });
    this.#services = this.#watch(listPathOf("services"));
    this.#slices = this.#watch(listPathOf("endpointslices"));
    this.#nodes = this.#watch("/api/v1/nodes");
  }

  async start(): Promise<void> {
    const { clock, clusters, reports, store } = this.#components;
    const trigger = () => this.#passes.trigger();
    this.#subscriptions.add(
      store.observe(() => {
        // The offer may name a key that has just been created.
        this.#key = undefined;
        trigger();
      }),
      clusters.observe(trigger),
      reports.observe(trigger),
      repeat(clock, RESYNC_MS, trigger, trigger),
    );
    await Promise.all(this.#watches.map((watch) => watch.start()));
  }

  async stop(): Promise<void> {
    const { logger, reports } = this.#components;
    this.#subscriptions.end();
    this.#passes.stop();
    const stopped = this.#watches.map((watch) => watch.stop());
    this.#kube.close();
    await Promise.all([...stopped, this.#passes.settled()]);
    await reports
      .endTerm()
      .catch((error: unknown) =>
        logger.warn({ error }, "Could not record that this node is no longer the leader"),
      );
  }

  get #watches() {
    return [this.#services, this.#slices, this.#nodes];
  }

  #watch<T extends KubeObject>(path: string): KubeWatch<T> {
    const note = (refusal: KubeError | null) => {
      this.#lists.set(path, refusal);
      this.#passes.trigger();
    };
    return new KubeWatch<T>(
      { ...this.#components, kube: this.#kube },
      { path, onChange: () => this.#passes.trigger(), onListed: () => note(null), onRefused: note },
    );
  }

  async #pass(): Promise<void> {
    const { reports, store } = this.#components;
    const { cluster, isLeading } = this.#options;
    if (!isLeading() || this.#lists.size < this.#watches.length) return;
    const refusal = [...this.#lists.values()].find((each) => each !== null);
    // The credentials have been renewed, and the watch is about to use the new ones.
    if (refusal?.status === 401) return;
    const key = await this.#readKey();
    const offers = store.active(cluster.id);
    const outgoing = offers.filter(({ source }) => source.cluster.id === cluster.id);
    const incoming = offers.filter(({ target }) => target.cluster.id === cluster.id);
    const nodes = this.#nodes.items
      .map(describeNode)
      .sort((one, other) => (one.name < other.name ? -1 : 1))
      .slice(0, MAX_REPORTED_NODES);
    const message = `Cluster ${cluster.id}: ${refusal?.message}`.slice(0, 300);
    const { exports, imports } =
      refusal === undefined
        ? await this.#reconcile(
            outgoing,
            incoming,
            nodes.flatMap(({ addresses }) => addresses),
          )
        : {
            exports: outgoing.map((offer) => failedExport(offer, message)),
            imports: incoming.map((offer) => importReport(offer, { state: "failing", message })),
          };
    if (!isLeading()) return;
    const before = reports.of({ reportKey: key.publicKey })?.imports;
    await reports.publish(key, { clusterUid: cluster.uid, nodes, exports, imports });
    for (const offer of incoming) this.#announce(offer, entryFor(before, offer), entryFor(imports, offer));
  }

  async #reconcile(outgoing: readonly Offer[], incoming: readonly Offer[], local: readonly string[]) {
    const { clusters, membership, reports, store } = this.#components;
    const objects: ClusterObjects = {
      services: this.#services.items,
      slices: this.#slices.items,
      nodes: this.#nodes.items,
    };
    const writer = new ObjectWriter(
      { kube: this.#kube, services: this.#services, slices: this.#slices, versions: store.versions() },
      this.#options.cluster.id,
    );
    const exports: ExportReport[] = [];
    const peers = clusters.nodesOf(this.#options.cluster).map(({ kubeName }) => kubeName);
    let freePorts = MAX_OFFERED_PORTS;
    // Oldest first, so that a new offer cannot take the ports of one that works.
    for (const offer of outgoing.toSorted(
      (one, other) => Date.parse(one.updatedAt) - Date.parse(other.updatedAt),
    )) {
      const exported = await exportService(offer, objects, { freePorts, peers, writer });
      freePorts -= exported.ports.length;
      exports.push(exported);
    }
    const imports: ImportReport[] = [];
    for (const offer of incoming) {
      imports.push(
        await importService(offer, objects, {
          source: reports.of(offer.source),
          checks: this.#checks,
          writer,
          local,
          isGone: (node) => !membership.all().includes(node) || isGone(membership, node),
          connectedAt: (node) => this.#connectedAt(node),
        }),
      );
    }
    await writer.prune();
    this.#checks.prune();
    return { exports, imports };
  }

  async #readKey(): Promise<ReportKey> {
    const readMs = this.#components.clock.monotonic();
    if (this.#key === undefined || readMs - this.#key.readMs >= KEY_MS)
      this.#key = { value: await ensureReportKey(this.#kube), readMs };
    return this.#key.value;
  }

  #connectedAt(node: NodeId): string[] {
    return this.#components
      .connections()
      .filter(({ peer }) => peer === node)
      .flatMap(({ address }) => /^\/ip4\/([\d.]+)\//.exec(address)?.[1] ?? []);
  }

  /** @param before the entry in the previous report, so that a new leader does not repeat the event of the last one */
  #announce(offer: Offer, before: ImportReport | undefined, now: ImportReport | undefined): void {
    const { events, nodes } = this.#components;
    const { key } = offer;
    if (!this.#announced.has(key)) this.#announced.set(key, `${offer.version} ${before?.state}`);
    if (now?.state !== "working" && now?.state !== "failing") return;
    if (this.#announced.get(key) === `${offer.version} ${now.state}`) return;
    this.#announced.set(key, `${offer.version} ${now.state}`);
    const data = eventDataOf(key);
    if (now.state === "working") events.emit("workloads.offer.working", { node: nodes.self, data });
    else
      events.emit("workloads.offer.failing", {
        node: nodes.self,
        data: { ...data, message: now.message ?? "" },
      });
  }
}
