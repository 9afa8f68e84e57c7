import { BlockList } from "node:net";
import { isDeepStrictEqual } from "node:util";
import {
  errorMessage,
  Reconciler,
  type ReconcilerComponents,
  type Service,
  SingleTimer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClusterFilter, OfferedPort } from "./contract/rules.ts";
import type { FirewallClient } from "./root/index.ts";
import { type ClusterPlace, clusterFilterFor, leftoverFilter } from "./rules.ts";

/** The Services that this node's cluster offers to others. */
export interface OffersPort {
  offeredPorts(): readonly OfferedPort[];
  /** False while further ports may be open, as when an offer has just been changed or withdrawn. */
  knowsOfferedPorts(): boolean;
  observeOffers(listener: () => void): Unsubscribe;
  /**
   * Says that these ports are filtered here, or open by an admin's wish. A new one leads nowhere until every node has said so.
   *
   * @param ports null if this node cannot filter any, which closes those that are open
   */
  noteFiltered(ports: readonly OfferedPort[] | null): void;
}

export interface ClusterFilterComponents extends ReconcilerComponents {
  readonly root: Pick<
    FirewallClient,
    "filterCluster" | "firewall" | "clusterFilter" | "removeClusterFilter" | "podGateways"
  >;
  readonly offers: Omit<OffersPort, "offeredPorts">;
  readonly cluster: () => ClusterPlace | null;
}

/** How often to look for what nothing announces: the cluster's own nodes, the added ports, and a finished cleanup. */
const FOLLOW_MS = 5_000;
/** How often to ask the kernel for the pod network's gateways, which starts two programs. */
const GATEWAYS_MS = 30_000;
/** How often to reapply an unchanged filter, in case something has flushed the kernel's tables. */
const REAPPLY_MS = 600_000;
const RETRY = { initialMs: 1_000, maximumMs: 60_000, jitterFraction: 0.2 } as const;

/** Keeps other machines away from the pod network and from offered Services. A port stays filtered until it is known to be closed. */
export class ClusterFilterUpdater implements Service {
  readonly name = "cluster filter";
  readonly #components: ClusterFilterComponents;
  readonly #checks: Reconciler;
  readonly #nextCheck: SingleTimer;
  #unsubscribe: Unsubscribe | undefined;
  #appliedMs = Number.NEGATIVE_INFINITY;
  #gateways: { readonly addresses: readonly string[]; readonly readMs: number } | undefined;
  #hasFilter = false;
  #failure: string | null | undefined;

  constructor(components: ClusterFilterComponents) {
    this.#components = components;
    this.#checks = new Reconciler(components, {
      pass: () =>
        this.#check().catch((error: unknown) => {
          // Outside a cluster, a failed look is harmless unless it concerns a leftover filter.
          if (components.cluster() !== null || this.#hasFilter) this.#failure = errorMessage(error);
          throw error;
        }),
      failureMessage: "Failed to filter the cluster's ports",
      retry: RETRY,
    });
    this.#nextCheck = new SingleTimer(components.clock, () => this.#checks.trigger());
  }

  async start(): Promise<void> {
    this.#unsubscribe = this.#components.offers.observeOffers(() => this.#checks.trigger());
    this.#checks.trigger();
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.();
    this.#checks.stop();
    this.#nextCheck.cancel();
  }

  /** Why the filter could not be applied; null if it was, or is not needed; undefined before the first check. */
  get failure(): string | null | undefined {
    return this.#failure;
  }

  async #check(): Promise<void> {
    const { cluster, offers, root } = this.#components;
    const stored = await root.clusterFilter();
    this.#hasFilter = stored !== null;
    const { kept } = await root.firewall();
    const place = cluster();
    if (place === null) {
      await this.#apply(stored && leftoverFilter(stored), stored);
      return;
    }
    const lingering = stored === null || offers.knowsOfferedPorts() ? [] : stored.ports;
    const gateways = await this.#gatewaysOf(place, stored);
    try {
      await this.#apply(clusterFilterFor(place, kept?.settings, { gateways, lingering }), stored);
    } catch (error) {
      // A stored filter stays in force while the root helper is away, but not if nftables itself fails.
      const isRejected = error instanceof MeshError && error.code === "FAILED_PRECONDITION";
      if (isRejected || stored === null) offers.noteFiltered(null);
      throw error;
    }
    offers.noteFiltered(place.offered ?? []);
    if (!this.#checks.isStopped) this.#nextCheck.ensure(FOLLOW_MS);
  }

  /** Empty if the mesh has chosen all nodes and their addresses itself. */
  async #gatewaysOf(place: ClusterPlace, stored: ClusterFilter | null): Promise<readonly string[]> {
    const { clock, root } = this.#components;
    if (place.isAdopted !== true && place.hasTemplate !== true) return [];
    const readMs = clock.monotonic();
    if (this.#gateways === undefined || readMs - this.#gateways.readMs >= GATEWAYS_MS) {
      const { routes, tunnels } = await root.podGateways();
      const [network = "", length] = place.podCidr.split("/");
      const pods = new BlockList();
      pods.addSubnet(network, Number(length));
      const hops = routes.filter(({ to, via }) => pods.check(to) && !pods.check(via)).map(({ via }) => via);
      this.#gateways = { addresses: [...tunnels, ...hops], readMs };
    }
    // After a boot, the pod network starts later than the peer.
    return this.#gateways.addresses.length > 0 ? this.#gateways.addresses : (stored?.gateways ?? []);
  }

  async #apply(wanted: ClusterFilter | null, stored: ClusterFilter | null): Promise<void> {
    const { clock, root } = this.#components;
    const isDue = !isDeepStrictEqual(wanted, stored) || clock.monotonic() - this.#appliedMs >= REAPPLY_MS;
    if (wanted === null && stored !== null) await root.removeClusterFilter();
    if (wanted !== null && isDue) {
      this.#appliedMs = Number.NEGATIVE_INFINITY;
      await root.filterCluster(wanted);
      this.#appliedMs = clock.monotonic();
    }
    this.#failure = null;
  }
}
