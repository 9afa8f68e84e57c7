import type { Clock, Logger, Service, Timer, Unsubscribe } from "@pi-controller/runtime";
import { KubeConnection } from "./kube-connection.ts";
import { LeaderElection } from "./leader-election.ts";

const RETRY_MS = 5_000;
/** How long a stopping leader waits for a hanging API to release its lease. */
const RELEASE_LEASE_WITHIN_MS = 2_000;

/** A node's place in a cluster. */
export interface Candidate {
  readonly cluster: { readonly uid: string };
  /** Only servers run for election. */
  readonly role: "server" | "agent";
  /** The service account of this peer's pod, if it runs in one. The lease is then in that namespace. */
  readonly account?: { readonly namespace: string };
}

export interface ElectedServiceComponents<Own extends Candidate> {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Reads the cluster's admin kubeconfig. */
  readonly kubeconfig: () => Promise<string>;
  /** `get` returns undefined while this node is in no cluster. */
  readonly ownNode: { get(): Own | undefined; observe(listener: () => void): Unsubscribe };
  /** Makes the service for one term. It is called again if the service fails to start. */
  readonly createService: (own: Own, isLeading: () => boolean) => Promise<Service>;
}

export interface ElectedServiceOptions {
  /** What the leader controls, for the log; such as `pins`. */
  readonly subject: string;
  readonly leaseName: string;
  /** Unique among the candidates. */
  readonly identity: string;
}

/** Runs for election while this node is a server of a cluster, and runs a service while it leads. */
export class ElectedService<Own extends Candidate> implements Service {
  readonly name: string;
  readonly #components: ElectedServiceComponents<Own>;
  readonly #options: ElectedServiceOptions;
  /** Serializes the work of entering and leaving a cluster. */
  #work: Promise<void> = Promise.resolve();
  #unsubscribe: Unsubscribe | undefined;
  #retry: Timer | undefined;
  #standing: { readonly key: string; stop(): Promise<void> } | undefined;
  #isStopped = false;

  constructor(components: ElectedServiceComponents<Own>, options: ElectedServiceOptions) {
    this.name = `${options.subject} controller election`;
    this.#components = components;
    this.#options = options;
  }

  async start(): Promise<void> {
    this.#unsubscribe = this.#components.ownNode.observe(() => this.#follow());
    this.#follow();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unsubscribe?.();
    this.#retry?.cancel();
    await this.#work;
    await this.#standing?.stop();
  }

  #follow(): void {
    this.#work = this.#work
      .then(() => this.#settle())
      .catch((error: unknown) => {
        const { clock, logger } = this.#components;
        logger.info({ error }, `Failed to join the leader election for ${this.#options.subject}; retrying`);
        this.#retry?.cancel();
        this.#retry = clock.setTimer(() => this.#follow(), RETRY_MS);
      });
  }

  async #settle(): Promise<void> {
    if (this.#isStopped) return;
    const own = this.#components.ownNode.get();
    const key = own?.role === "server" ? own.cluster.uid : undefined;
    if (this.#standing?.key === key) return;
    await this.#standing?.stop();
    this.#standing = undefined;
    if (own !== undefined && key !== undefined) this.#standing = { key, ...(await this.#stand(own)) };
  }

  async #stand(own: Own): Promise<{ stop(): Promise<void> }> {
    const { clock, kubeconfig, logger } = this.#components;
    const { identity, leaseName, subject } = this.#options;
    const kube = new KubeConnection(kubeconfig);
    let term: { stop(): Promise<void> } | undefined;
    const election: LeaderElection = new LeaderElection(
      {
        ...this.#components,
        kube,
        onTerm: async (isLeading) => {
          logger.info({}, `${isLeading ? "Became" : "No longer"} the Kubernetes controller for ${subject}`);
          await term
            ?.stop()
            .catch((error: unknown) =>
              logger.error({ error }, `Failed to stop the controller for ${subject}`),
            );
          term = isLeading ? this.#begin(own, () => election.isLeading) : undefined;
        },
      },
      {
        leaseName,
        identity,
        ...(own.account === undefined ? {} : { namespace: own.account.namespace }),
      },
    );
    await election.start();
    return {
      async stop() {
        const stopped = election.stop();
        kube.interrupt();
        const patience = clock.setTimer(() => kube.close(), RELEASE_LEASE_WITHIN_MS);
        await stopped;
        patience.cancel();
        kube.close();
      },
    };
  }

  /** Starts the controller in the background, so that the lease is still renewed, and retries while the cluster does not answer. */
  #begin(own: Own, isLeading: () => boolean) {
    const { clock, createService, logger } = this.#components;
    const ending = new AbortController();
    let controller: Service | undefined;
    let retry: Timer | undefined;
    const start = async (): Promise<void> => {
      let made: Service | undefined;
      try {
        made = await createService(own, isLeading);
        await made.start(ending.signal);
        controller = made;
      } catch (error) {
        await made?.stop();
        if (ending.signal.aborted) return;
        logger.info({ error }, `Failed to start the controller for ${this.#options.subject}; retrying`);
        retry = clock.setTimer(() => {
          starting = start();
        }, RETRY_MS);
      }
    };
    let starting = start();
    return {
      async stop() {
        ending.abort();
        retry?.cancel();
        await starting;
        await controller?.stop();
      },
    };
  }
}
