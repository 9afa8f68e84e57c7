import type { Clock, Logger, Service, Timer, Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { clusterOf, holderOf } from "../contract/holder.ts";
import { clusterContext } from "../evidence/cluster-context.ts";
import type { MeshPinsPort, OwnKubeNodePort } from "../ports.ts";
import { claimUidOf } from "./wanted.ts";

/** A node that has lost its documents needs a moment to get them back, and to see that it is still in its cluster. */
const GRACE_MS = 10_000;

export interface FormerClusterPinReleaserComponents {
  readonly ownNode: OwnKubeNodePort;
  readonly pins: Pick<MeshPinsPort, "recordsOf" | "release">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Releases this node's pins that are held for custom resources of a cluster that it has left. No controller could do that. */
export class FormerClusterPinReleaser implements Service {
  readonly name = "pin cleanup for former clusters";
  readonly #components: FormerClusterPinReleaserComponents;
  readonly #self: NodeId;
  #unsubscribe: Unsubscribe | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(components: FormerClusterPinReleaserComponents, options: { readonly self: NodeId }) {
    this.#components = components;
    this.#self = options.self;
  }

  async start(): Promise<void> {
    const { ownNode } = this.#components;
    let wasInCluster = ownNode.get() !== undefined;
    this.#unsubscribe = ownNode.observe(() => {
      const hasJustLeft = wasInCluster && ownNode.get() === undefined;
      wasInCluster = ownNode.get() !== undefined;
      this.#look(hasJustLeft ? 0 : GRACE_MS);
    });
    this.#look(GRACE_MS);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unsubscribe?.();
    this.#timer?.cancel();
  }

  #look(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#isStopped || this.#left().length === 0) return;
    const { clock, logger } = this.#components;
    this.#timer = clock.setTimer(() => {
      this.#release()
        .catch((error: unknown) =>
          logger.info({ error }, "Failed to release a pin held by a cluster that this node has left"),
        )
        .finally(() => this.#look(GRACE_MS));
    }, delayMs);
  }

  #left() {
    const { ownNode, pins } = this.#components;
    const own = ownNode.get();
    const holder = own === undefined ? undefined : holderOf(own.cluster.id);
    return pins.recordsOf(this.#self).flatMap((record) => {
      const cluster = clusterOf(record.holder.userName);
      const isLeft = cluster !== undefined && record.holder.userName !== holder;
      return isLeft && claimUidOf(record.name) !== undefined ? [{ cluster, record }] : [];
    });
  }

  async #release(): Promise<void> {
    const results = await Promise.allSettled(
      this.#left().map(({ cluster, record }) =>
        this.#components.pins.release(this.#self, record, clusterContext({ cluster })),
      ),
    );
    const failed = results.find((result) => result.status === "rejected");
    if (failed !== undefined) throw failed.reason;
  }
}
