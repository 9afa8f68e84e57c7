import { type KubeClient, KubeError, type KubeObject, unlessNotFound } from "@pi-controller/kube";
import { type Clock, type Logger, type Service, sleep } from "@pi-controller/runtime";

const NAME = "pi-controller-pins";
/** A leader that is silent for so long has gone: with a look of its successor after that, within 15 s. */
const LEASE_MS = 10_000;
const RENEW_MS = 3_000;
/** A leader stops before others may begin. */
const MARGIN_MS = 2_000;
const NOT_FOUND = 404;
const CONFLICT = 409;

interface Lease extends KubeObject {
  readonly spec?: {
    readonly holderIdentity?: string | null;
    readonly renewTime?: string;
    readonly leaseTransitions?: number;
  };
}

export interface LeadershipComponents {
  readonly kube: Pick<KubeClient, "get" | "create" | "replace">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The term of this one begins (true) or is over. It is not renewed until this has resolved, which must not reject. */
  readonly onTerm: (isLeading: boolean) => Promise<void>;
}

/**
 * Elects one of the peers on a cluster's servers, by a `Lease` as Kubernetes' own controllers do (client-go,
 * `leaderelection`): who is silent is judged by one's own clock alone.
 */
export class Leadership implements Service {
  readonly name = "leadership of pins";
  readonly #components: LeadershipComponents;
  readonly #identity: string;
  readonly #namespace: string;
  readonly #stopping = new AbortController();
  #lease: Lease | undefined;
  /** When the lease was first seen as it is. */
  #seenMs = 0;
  /** The last holder that was seen. It outlives a deleted lease, whose holder leads on until it notices. */
  #holder = "";
  #leadsUntilMs = Number.NEGATIVE_INFINITY;
  #isInTerm = false;
  #running: Promise<void> | undefined;

  /** @param options.namespace where the lease is */
  constructor(
    components: LeadershipComponents,
    { identity, namespace = "kube-system" }: { readonly identity: string; readonly namespace?: string },
  ) {
    this.#components = components;
    this.#identity = identity;
    this.#namespace = namespace;
  }

  /** Looked at before each thing that only the leader does: a process that was stopped meanwhile finds out here. */
  get isLeading(): boolean {
    return this.#components.clock.monotonic() < this.#leadsUntilMs;
  }

  get #leases(): string {
    return `/apis/coordination.k8s.io/v1/namespaces/${this.#namespace}/leases`;
  }

  async start(): Promise<void> {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
    if (!this.#isInTerm) return;
    const wasLeading = this.isLeading;
    this.#leadsUntilMs = Number.NEGATIVE_INFINITY;
    await this.#components.onTerm(false);
    // The next one need not wait.
    if (wasLeading) await this.#put("").catch(() => undefined);
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#components;
    const { signal } = this.#stopping;
    let isFailing = false;
    while (!signal.aborted) {
      // One that was stopped for a while begins anew, also when nobody else has led meanwhile.
      await this.#settleTerm();
      try {
        await this.#step();
        isFailing = false;
      } catch (error) {
        if (!isFailing) logger.info({ error }, "The lease of the controller of pins cannot be looked at");
        isFailing = true;
      }
      await this.#settleTerm();
      await sleep(clock, this.#pauseMs(), signal).catch(() => undefined);
    }
  }

  async #settleTerm(): Promise<void> {
    const { logger, onTerm } = this.#components;
    const { isLeading } = this;
    if (this.#isInTerm === isLeading) return;
    this.#isInTerm = isLeading;
    logger.info({}, isLeading ? "Controls pins for Kubernetes" : "No longer controls pins for Kubernetes");
    await onTerm(isLeading);
  }

  #pauseMs(): number {
    if (this.isLeading) return RENEW_MS;
    const leftMs = this.#seenMs + LEASE_MS - this.#components.clock.monotonic();
    return leftMs > 0 ? Math.min(RENEW_MS, leftMs) : RENEW_MS;
  }

  async #step(): Promise<void> {
    const { clock, kube } = this.#components;
    const isOwn = this.#lease?.spec?.holderIdentity === this.#identity;
    if (!isOwn || !this.isLeading) {
      const found = await kube.get<Lease>(`${this.#leases}/${NAME}`).catch(unlessNotFound);
      if (found?.metadata.resourceVersion !== this.#lease?.metadata.resourceVersion) {
        this.#seenMs = clock.monotonic();
      }
      this.#lease = found;
      if (found !== undefined) this.#holder = found.spec?.holderIdentity ?? "";
      const isFree = this.#holder === "" || this.#holder === this.#identity;
      if (!isFree && clock.monotonic() < this.#seenMs + LEASE_MS) return;
    }
    await this.#put(this.#identity);
  }

  async #put(holderIdentity: string): Promise<void> {
    const { clock, kube } = this.#components;
    const askedMs = clock.monotonic();
    const before = this.#lease;
    const { holderIdentity: holder, leaseTransitions = 0 } = before?.spec ?? {};
    const object = {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { name: NAME, namespace: this.#namespace, resourceVersion: before?.metadata.resourceVersion },
      spec: {
        holderIdentity,
        leaseDurationSeconds: LEASE_MS / 1_000,
        // With the six digits that Kubernetes asks for (`MicroTime`).
        renewTime: new Date(clock.now()).toISOString().replace("Z", "000Z"),
        leaseTransitions: holder === this.#identity ? leaseTransitions : leaseTransitions + 1,
      },
    };
    try {
      this.#lease =
        before === undefined
          ? await kube.create<Lease>(this.#leases, object)
          : await kube.replace<Lease>(`${this.#leases}/${NAME}`, object);
      this.#holder = holderIdentity;
      if (holderIdentity === this.#identity) this.#leadsUntilMs = askedMs + LEASE_MS - MARGIN_MS;
    } catch (error) {
      const isStale = before !== undefined && error instanceof KubeError && error.status === NOT_FOUND;
      if (!isStale && !(error instanceof KubeError && error.status === CONFLICT)) throw error;
      // Another candidate was faster, or the lease was deleted.
      this.#lease = undefined;
      this.#leadsUntilMs = Number.NEGATIVE_INFINITY;
    }
  }
}
