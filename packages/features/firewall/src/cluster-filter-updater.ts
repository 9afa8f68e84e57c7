import { isDeepStrictEqual } from "node:util";
import {
  errorMessage,
  Reconciler,
  type ReconcilerComponents,
  type Service,
  SingleTimer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { ClusterFilter, OfferedPort } from "./contract/rules.ts";
import type { FirewallClient } from "./root/index.ts";
import { type ClusterPlace, clusterFilterFor } from "./rules.ts";

/** The Services that this node's cluster offers to others. */
export interface OffersPort {
  offeredPorts(): readonly OfferedPort[];
  /** False while further ports may be open, as when an offer has just been changed or withdrawn. */
  knowsOfferedPorts(): boolean;
  observeOffers(listener: () => void): Unsubscribe;
}

export interface ClusterFilterComponents extends ReconcilerComponents {
  readonly root: Pick<FirewallClient, "filterCluster" | "firewall" | "clusterFilter" | "removeClusterFilter">;
  readonly offers: Omit<OffersPort, "offeredPorts">;
  readonly cluster: () => ClusterPlace | null;
}

/** How often to look for what nothing announces: the cluster's own nodes, the added ports, and a finished cleanup. */
const FOLLOW_MS = 5_000;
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
  #failure: string | null | undefined;

  constructor(components: ClusterFilterComponents) {
    this.#components = components;
    this.#checks = new Reconciler(components, {
      pass: () => this.#check(),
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
    const { kept } = await root.firewall();
    const place = cluster();
    if (place === null) {
      // A detached cluster keeps running, and nobody can tell any more which ports it has.
      if (stored?.isAdopted === false) await root.removeClusterFilter();
      this.#failure = null;
      return;
    }
    const lingering = stored === null || offers.knowsOfferedPorts() ? [] : stored.ports;
    const wanted = clusterFilterFor(place, kept?.settings, lingering);
    await this.#apply(wanted, stored);
    // A port that an admin has added is filtered again once it is removed.
    const isNeeded = (wanted ?? clusterFilterFor(place, undefined, [])) !== null;
    if (isNeeded && !this.#checks.isStopped) this.#nextCheck.ensure(FOLLOW_MS);
  }

  async #apply(wanted: ClusterFilter | null, stored: ClusterFilter | null): Promise<void> {
    const { clock, root } = this.#components;
    const isDue = !isDeepStrictEqual(wanted, stored) || clock.monotonic() - this.#appliedMs >= REAPPLY_MS;
    if (wanted === null && stored !== null) await root.removeClusterFilter();
    if (wanted !== null && isDue) {
      this.#appliedMs = Number.NEGATIVE_INFINITY;
      await root.filterCluster(wanted).catch((error: unknown) => {
        this.#failure = errorMessage(error);
        throw error;
      });
      this.#appliedMs = clock.monotonic();
    }
    this.#failure = null;
  }
}
