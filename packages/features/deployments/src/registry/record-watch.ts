import { Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsContext, DeploymentsPorts } from "../ports.ts";
import { isSigned, SIGNED_COLLECTIONS } from "./records.ts";
import type { SignedRecordsComponents } from "./signed-records.ts";

export interface RecordWatchComponents
  extends SignedRecordsComponents,
    Pick<DeploymentsContext, "caughtUp" | "clock" | "random">,
    Pick<DeploymentsPorts, "ownNode"> {
  /** Called after each change while a deployment uses, or has used, this node's cluster; but not before `caughtUp`. */
  readonly onClusterUsed: () => Promise<unknown>;
}

/**
 * The only part of the feature that always runs. It verifies signatures as they arrive, because one that this node has
 * accepted stays valid after its API token is revoked or its user changes their password.
 */
export class RecordWatch implements Service {
  readonly name = "package and deployment records";
  readonly #components: RecordWatchComponents;
  readonly #subscriptions = new Subscriptions();
  readonly #verified = new WeakSet<object>();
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
    const { caughtUp, documents, ownNode } = this.#components;
    const trigger = (): void => this.#passes.trigger();
    this.#subscriptions.add(
      ownNode.observe(trigger),
      ...SIGNED_COLLECTIONS.map((collection) => documents.mesh.collection(collection).observe(trigger)),
    );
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
    const { documents, onClusterUsed, ownNode, signatures } = this.#components;
    const cluster = ownNode.get()?.cluster.id;
    let isClusterUsed = false;
    for (const collection of SIGNED_COLLECTIONS) {
      for (const record of documents.mesh.collection(collection).all()) {
        if (this.#passes.isStopped) return;
        isClusterUsed ||= cluster !== undefined && record.clusters?.includes(cluster) === true;
        if (!this.#verified.has(record) && (await isSigned(signatures, collection, record)))
          this.#verified.add(record);
      }
    }
    // A leader with outdated records would roll out a revision that has been replaced or deleted.
    if (isClusterUsed && this.#isCaughtUp) await onClusterUsed();
  }
}
