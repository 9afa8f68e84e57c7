import { RecentMap, type Service, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsComponents } from "../ports.ts";
import { findRevision, unitIn } from "../rollout/revision-facts.ts";
import type { StatusReader } from "../rollout/status-reader.ts";
import { resolveClass, type Site } from "./routing.ts";

export interface RouteTableComponents
  extends Pick<DeploymentsComponents, "clock" | "deployments" | "findCluster"> {
  readonly statusReader: Pick<StatusReader, "observe" | "report">;
}

/** Changes to a cluster's nodes are not announced, so entries expire. */
const MAX_AGE_MS = 1_000;
const MAX_ENTRIES = 1_024;

/** Caches where each deployment runs, because reading that from the documents would cost more than the rest of a call. */
export class RouteTable implements Service {
  readonly name = "call routes";
  readonly #components: RouteTableComponents;
  readonly #subscriptions = new Subscriptions();
  readonly #names = new RecentMap<string, string>(MAX_ENTRIES);
  readonly #sites = new RecentMap<string, { readonly sites: readonly Site[]; readonly untilMs: number }>(
    MAX_ENTRIES,
  );

  constructor(components: RouteTableComponents) {
    this.#components = components;
  }

  async start(): Promise<void> {
    const { statusReader, deployments } = this.#components;
    const clear = (): void => {
      this.#names.clear();
      this.#sites.clear();
    };
    this.#subscriptions.add(
      deployments.observe(clear),
      statusReader.observe(() => this.#sites.clear()),
    );
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
  }

  /** @param spelled as in a URL @throws MeshError as `resolveClass` */
  sitesOfClass(spelled: string): readonly Site[] {
    const name = this.#names.get(spelled) ?? resolveClass(this.#components.deployments.all(), spelled);
    this.#names.set(spelled, name);
    return this.sitesOf(name);
  }

  sitesOf(deployment: string): readonly Site[] {
    const nowMs = this.#components.clock.monotonic();
    const known = this.#sites.get(deployment);
    if (known !== undefined && nowMs < known.untilMs) return known.sites;
    const sites = this.#read(deployment);
    this.#sites.set(deployment, { sites, untilMs: nowMs + MAX_AGE_MS });
    return sites;
  }

  #read(name: string): Site[] {
    const { statusReader, deployments, findCluster } = this.#components;
    const stored = deployments.get(name);
    const latest = stored?.revisions.at(-1);
    if (stored === undefined || latest === undefined) return [];
    const clusterIds = new Set(
      stored.revisions.flatMap(({ plan }) => plan.units.map(({ cluster }) => cluster)),
    );
    return [...clusterIds].flatMap((id) => {
      const health = statusReader.report(name, id)?.status;
      const revision = findRevision(stored, health?.revision) ?? latest;
      const cluster = findCluster(id);
      const unit = unitIn(revision, id);
      return cluster && unit ? [{ cluster, request: revision.request, unit, health }] : [];
    });
  }
}
