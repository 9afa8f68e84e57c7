import { unlessNotFound } from "@pi-controller/kube";
import {
  type Clock,
  errorMessage,
  type Logger,
  repeat,
  type Service,
  type Timer,
} from "@pi-controller/runtime";
import type { RuntimeView } from "../../runtime/extension.ts";
import type { LeaderTerm } from "../../runtime/leader-term.ts";
import type { StoreSpec } from "../../runtime/spec.ts";
import { locateStore, storeName } from "../location.ts";
import { agreedPrimary } from "./primary.ts";
import type { Sentinels } from "./sentinels.ts";

/** Kubernetes puts it on every pod of a StatefulSet. */
export const POD_NAME_LABEL = "statefulset.kubernetes.io/pod-name";
const INTERVAL_MS = 2_000;

/** Whether only one of several replicas can serve functions. */
export function needsRouting(spec: StoreSpec | undefined): boolean {
  return spec?.engine === "valkey" && spec.replicas > 1;
}

/** The pod that the store's Service routes to. */
export function routedPrimary(view: RuntimeView): string | undefined {
  return view.child("Service", storeName(view.runtime.metadata.name))?.spec?.selector?.[POD_NAME_LABEL];
}

export interface PrimaryRoutingComponents {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Points the Service of each replicated Valkey store at the primary that its Sentinels have chosen, so that functions need no
 * Sentinel-aware client. It decides nothing itself, so two leaders write the same.
 */
export class PrimaryRouting implements Service {
  readonly name = "store-primary-routing";
  readonly #components: PrimaryRoutingComponents;
  readonly #term: LeaderTerm;
  /** By location, so that new addresses get new connections. */
  readonly #sentinels = new Map<string, Sentinels>();
  #timer: Timer | undefined;

  constructor(components: PrimaryRoutingComponents, term: LeaderTerm) {
    this.#components = components;
    this.#term = term;
  }

  async start(): Promise<void> {
    const { clock, logger } = this.#components;
    const onError = (error: unknown) =>
      logger.warn({ error: errorMessage(error) }, "Could not point a store's Service at its primary");
    this.#timer = repeat(clock, INTERVAL_MS, () => this.#routeAll(), onError);
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#closeExcept(new Set());
  }

  async #routeAll(): Promise<void> {
    const { runtimes } = this.#term;
    const stores = runtimes.all().flatMap((runtime) => {
      if (!needsRouting(runtime.spec.store)) return [];
      const view = runtimes.view(runtime);
      const location = locateStore((kind, name) => view.child(kind, name), storeName(runtime.metadata.name));
      const hasPods = view.pods(storeName(runtime.metadata.name)).some(({ status }) => status?.podIP);
      return location?.engine === "valkey" && hasPods
        ? [{ view, location, key: JSON.stringify(location) }]
        : [];
    });
    this.#closeExcept(new Set(stores.map(({ key }) => key)));
    if (stores.length === 0) return;
    // The Valkey client stays out of memory in a cluster without a replicated store.
    const { Sentinels } = await import("./sentinels.ts");
    if (this.#timer === undefined) return;
    const routing = stores.map(async ({ view, location, key }) => {
      const sentinels = this.#sentinels.get(key) ?? new Sentinels(location);
      this.#sentinels.set(key, sentinels);
      const primary = agreedPrimary(await sentinels.survey(), location.replicas.length);
      if (location.replicas.some(({ host }) => host === primary)) await this.#route(view, primary);
    });
    await Promise.all(routing);
  }

  async #route(view: RuntimeView, primary: string | undefined): Promise<void> {
    if (primary === routedPrimary(view)) return;
    const { namespace, name } = view.runtime.metadata;
    await this.#term.kube
      .merge(`/api/v1/namespaces/${namespace}/services/${storeName(name)}`, {
        spec: { selector: { [POD_NAME_LABEL]: primary } },
      })
      .catch(unlessNotFound);
    this.#components.logger.info({ namespace, runtime: name, primary }, "An object store has a new primary");
  }

  #closeExcept(kept: ReadonlySet<string>): void {
    for (const [key, sentinels] of this.#sentinels) {
      if (kept.has(key)) continue;
      sentinels.close();
      this.#sentinels.delete(key);
    }
  }
}
