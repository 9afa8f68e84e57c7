import { Reconciler, type ReconcilerComponents, type Service } from "@pi-controller/runtime";
import { type InstallOptions, installDefinitions, installedLists } from "./install-definitions.ts";
import { type KubeClient, KubeError } from "./kube-client.ts";
import { KubeWatch } from "./kube-watch.ts";

/** Deleting a namespace or a manifest changes many objects at once. */
const DEBOUNCE_MS = 200;

export interface DefinitionReconcilerComponents extends ReconcilerComponents {
  /** With an admin's rights. */
  readonly kube: Pick<KubeClient, "apply" | "get" | "watch">;
  /**
   * Called after each pass, even while some definitions are still being deleted: a kind's deletion waits for the controller to
   * remove the finalizers of its objects. It is repeated if it rejects.
   */
  readonly onInstalled: () => Promise<void>;
  /** Called with the reason why the definitions are incomplete, and with undefined once that reason no longer applies. */
  readonly onProblem: (problem: string | undefined) => void;
}

/** Installs the definitions, and reinstalls any that are deleted. */
export class DefinitionReconciler implements Service {
  readonly name = "Kubernetes definitions";
  readonly #components: DefinitionReconcilerComponents;
  readonly #options: InstallOptions;
  readonly #upkeep: Reconciler;
  readonly #watches: readonly Service[];

  constructor(components: DefinitionReconcilerComponents, options: InstallOptions) {
    this.#components = components;
    this.#options = options;
    this.#upkeep = new Reconciler(components, {
      pass: () => this.#install(),
      failureMessage: "Could not install the Kubernetes definitions; retrying",
      logLevel: "info",
      debounceMs: DEBOUNCE_MS,
    });
    const check = () => this.#upkeep.trigger();
    this.#watches = installedLists(options.definitions).map(
      (path) => new KubeWatch(components, { path, onChange: check, onListed: check }),
    );
  }

  async start(signal: AbortSignal): Promise<void> {
    this.#upkeep.trigger();
    for (const watch of this.#watches) await watch.start(signal);
  }

  async stop(): Promise<void> {
    this.#upkeep.stop();
    await Promise.all([this.#upkeep.settled(), ...this.#watches.map((watch) => watch.stop())]);
  }

  async #install(): Promise<void> {
    const { kube, onInstalled, onProblem } = this.#components;
    const terminating = await installDefinitions(kube, this.#options).catch((error: unknown) => {
      // The cluster's state already shows an API that does not answer, and a 404 means that something was deleted just now.
      const isRefused = error instanceof KubeError && error.status !== 0 && error.status !== 404;
      onProblem(isRefused ? `its definitions cannot be installed: ${error.message}` : undefined);
      throw error;
    });
    if (terminating.length > 0) {
      onProblem(`waiting for ${terminating.join(", ")} to be deleted before reinstalling it`);
    }
    await onInstalled();
    // An object without our label is not watched, so keep polling.
    if (terminating.length > 0) throw new Error(`${terminating.join(", ")} is being deleted`);
    onProblem(undefined);
  }
}
