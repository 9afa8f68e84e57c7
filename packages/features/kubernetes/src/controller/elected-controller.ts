import { KubeConnection, LeaderElection } from "@pi-controller/kube";
import { type Service, type Timer, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { OwnKubeNode, OwnKubeNodePort } from "../ports.ts";
import type { PinControllerComponents, PinControllerOptions } from "./pin-controller.ts";

const RETRY_MS = 5_000;
/** How long a stopping leader waits for a hanging API to release its lease. */
const RELEASE_LEASE_WITHIN_MS = 2_000;

export interface ElectedControllerComponents extends PinControllerComponents {
  readonly ownNode: OwnKubeNodePort;
}

export interface ElectedControllerOptions {
  readonly self: NodeId;
  readonly buildDateMs: number;
}

/** Runs for election as the cluster's pin controller while this node is one of its servers. */
export class ElectedController implements Service {
  readonly name = "election of the controller of pins";
  readonly #components: ElectedControllerComponents;
  readonly #options: ElectedControllerOptions;
  /** Serializes the work of entering and leaving a cluster. */
  #work: Promise<void> = Promise.resolve();
  #unsubscribe: Unsubscribe | undefined;
  #retry: Timer | undefined;
  #standing: { readonly key: string; stop(): Promise<void> } | undefined;
  #isStopped = false;

  constructor(components: ElectedControllerComponents, options: ElectedControllerOptions) {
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
        logger.info({ error }, "Cannot stand for election as the controller of pins yet");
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

  async #stand({ account, cluster }: OwnKubeNode): Promise<{ stop(): Promise<void> }> {
    const { clock, kubeconfig, logger } = this.#components;
    const { buildDateMs, self } = this.#options;
    const kube = new KubeConnection(kubeconfig);
    let term: { stop(): Promise<void> } | undefined;
    const election: LeaderElection = new LeaderElection(
      {
        ...this.#components,
        kube,
        onTerm: async (isLeading) => {
          logger.info(
            {},
            isLeading ? "Controls pins for Kubernetes" : "No longer controls pins for Kubernetes",
          );
          await term
            ?.stop()
            .catch((error: unknown) => logger.error({ error }, "The controller of pins did not end"));
          term = isLeading
            ? this.#begin({ account, cluster, buildDateMs, isLeading: () => election.isLeading })
            : undefined;
        },
      },
      {
        leaseName: "pi-controller-pins",
        identity: self,
        ...(account === undefined ? {} : { namespace: account.namespace }),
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
  #begin(options: PinControllerOptions) {
    const { clock, logger } = this.#components;
    const ending = new AbortController();
    let controller: Service | undefined;
    let retry: Timer | undefined;
    const start = async (): Promise<void> => {
      // Imported on demand, since only the leader needs this code.
      const { PinController } = await import("./pin-controller.ts");
      const made = new PinController(this.#components, options);
      try {
        await made.start(ending.signal);
        controller = made;
      } catch (error) {
        await made.stop();
        if (ending.signal.aborted) return;
        logger.info({ error }, "The controller of pins cannot begin yet");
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
