import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsContext, DeploymentsPorts } from "../ports.ts";
import { clustersUsedBy, type DeploymentRecords } from "./deployment-records.ts";

export interface RecordWatchComponents
  extends Pick<DeploymentsContext, "caughtUp" | "clock" | "logger" | "random">,
    Pick<DeploymentsPorts, "ownNode"> {
  readonly records: DeploymentRecords;
  /** Called after each change while a deployment uses, or has used, this node's cluster; but not before `caughtUp`. */
  readonly onClusterUsed: () => Promise<unknown>;
}

/** Tells the feature when a deployment uses this node's cluster, so that it loads the cluster's services only then. */
export class RecordWatch implements Service {
  readonly name = "package and deployment records";
  readonly #components: RecordWatchComponents;
  readonly #subscriptions = new Subscriptions();
  readonly #passes: Reconciler;
  #isCaughtUp = false;

  constructor(components: RecordWatchComponents) {
    this.#components = components;
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass(),
      failureMessage: "Could not load deployments",
      logLevel: "error",
    });
  }

  async start(): Promise<void> {
    const { caughtUp, ownNode, records } = this.#components;
    const trigger = (): void => this.#passes.trigger();
    this.#subscriptions.add(ownNode.observe(trigger), records.observe(trigger));
    trigger();
    void caughtUp.then(() => {
      this.#isCaughtUp = true;
      trigger();
    });
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    await this.#passes.settled();
  }

  async #pass(): Promise<void> {
    const { onClusterUsed, ownNode, records } = this.#components;
    const cluster = ownNode.get()?.cluster.id;
    // A leader with outdated records would roll out a revision that has been replaced or deleted.
    if (cluster === undefined || !this.#isCaughtUp) return;
    await records.log.adopt();
    if (records.log.ids().some((name) => clustersUsedBy(records, name).includes(cluster)))
      await onClusterUsed();
  }
}
