import type { KubeClient } from "@pi-controller/kube";
import { type EventDetails, recordEvent } from "@pi-controller/kube/event";
import {
  type Clock,
  errorMessage,
  type Logger,
  type Random,
  type Service,
  Subscriptions,
} from "@pi-controller/runtime";
import { KeyedReconciler } from "@pi-controller/runtime/keyed-reconciler";
import type { Child } from "../runtime/children.ts";
import type { ClassRuntime } from "../runtime/class-runtime.ts";
import type { PodAdditions, RuntimeExtension, RuntimeView } from "../runtime/extension.ts";
import type { RuntimeName } from "../runtime/leader-term.ts";
import { API_VERSION } from "../runtime/names.ts";
import type { ClassRuntimeStatus, Health } from "../runtime/status.ts";
import { deploymentChildren } from "../templates/deployment.ts";
import { type FunctionWorkload, functionWorkload } from "../templates/function-workload.ts";
import { knativeChildren } from "../templates/knative.ts";
import { ChildApplier } from "./child-applier.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import { runtimeKey, runtimePath } from "./paths.ts";
import { runtimeStatus, statusChange } from "./runtime-status.ts";

/** Deadlines pass without any event, so an unavailable ClassRuntime is rechecked at this interval. That costs no request. */
const RECHECK_MS = 3_000;
/** The minimum time between status writes that change only the details of the same wait. */
const MINOR_CHANGE_MS = 15_000;
/** `Applying` becomes `Degraded` after this long. */
const APPLY_TIMEOUT_MS = 45_000;

export interface OperatorComponents {
  readonly kube: Pick<KubeClient, "apply" | "create" | "delete" | "get">;
  readonly cache: ClusterCache;
  readonly extensions: readonly RuntimeExtension[];
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The leader's in-memory timing state for a ClassRuntime. Losing it only delays a timeout or brings a write forward. */
interface Timing {
  statusWrittenMs?: number;
  blocked?: { readonly generation: number; readonly sinceMs: number } | undefined;
}

/** Reconciles the children of every ClassRuntime with its spec, and updates its status from them. */
export class Operator implements Service {
  readonly name = "class runtime operator";
  readonly #components: OperatorComponents;
  readonly #queue: KeyedReconciler;
  readonly #applier: ChildApplier;
  readonly #subscriptions = new Subscriptions();
  readonly #timings = new Map<string, Timing>();

  constructor(components: OperatorComponents) {
    this.#components = components;
    this.#queue = new KeyedReconciler({ ...components, work: (key) => this.#reconcile(key) });
    this.#applier = new ChildApplier({
      ...components,
      onDrift: (runtime, message) =>
        this.#record(runtime, { type: "Warning", reason: "DriftCorrected", message }),
    });
  }

  async start(): Promise<void> {
    const { cache } = this.#components;
    this.#subscriptions.add(
      cache.runtimeChanges.on(({ runtime }) => this.#queue.add(runtimeKey(runtime.metadata))),
      cache.childChanges.on((name) => this.#queue.add(runtimeKey(name))),
    );
    for (const { metadata } of cache.runtimes()) this.#queue.add(runtimeKey(metadata));
    this.#queue.start();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#queue.stop();
  }

  /** Resolves when the reconciliation that is running for a ClassRuntime, if any, has ended. */
  finished(name: RuntimeName): Promise<void> {
    return this.#queue.finished(runtimeKey(name));
  }

  /** @returns true to be retried with backoff */
  async #reconcile(key: string): Promise<boolean> {
    const { cache, extensions } = this.#components;
    const runtime = cache.runtime(key);
    if (runtime === undefined || runtime.metadata.deletionTimestamp !== undefined) {
      // Kubernetes deletes the children, through their owner references.
      this.#timings.delete(key);
      return false;
    }
    const timing = this.#timings.get(key) ?? {};
    this.#timings.set(key, timing);
    const workloads = runtime.spec.functions.map((spec) =>
      functionWorkload(cache.view(runtime), spec, cache.features),
    );
    const problems = this.#withTimeout(runtime, timing, await this.#applyChildren(runtime, workloads));

    const view = cache.view(runtime);
    const store = extensions
      .map((extension) => extension.storeStatus?.(view))
      .find((found) => found !== undefined);
    const status = runtimeStatus(view, { workloads, store, problems });
    await this.#writeStatus(runtime, status, timing);
    const isDue = problems.some(({ state }) => state === "Applying");
    if (problems.length > 0 && !isDue) return true;
    if (status.state !== "Available") this.#queue.addLater(key, RECHECK_MS);
    return false;
  }

  /** @returns the problems found. If there are any, nothing is pruned, since the old children may be all that still works */
  async #applyChildren(
    runtime: ClassRuntime,
    workloads: readonly FunctionWorkload[],
  ): Promise<readonly Health[]> {
    const { cache, extensions } = this.#components;
    const wanted: Child[] = [];
    const problems: Health[] = [];
    const applyNew = async (children: readonly Child[]): Promise<boolean> => {
      const added = children.filter(
        ({ kind, name }) => !wanted.some((done) => done.kind === kind && done.name === name),
      );
      wanted.push(...added);
      for (const child of added) {
        const problem = await this.#applier.apply(runtime, child);
        if (problem !== undefined) problems.push(problem);
      }
      return added.length > 0;
    };
    // An extension's later children, and what it adds to pods, may depend on its earlier children.
    for (let hasAdded = true; hasAdded;) {
      const children = await this.#extensionChildren(runtime);
      if ("state" in children) return [...problems, children];
      hasAdded = await applyNew(children);
    }
    if (problems.length > 0) return problems;
    const view = cache.view(runtime);
    const missing = wanted.find(({ kind, name }) => view.child(kind, name) === undefined);
    if (missing !== undefined) {
      return [
        { state: "Applying", reason: "Creating", message: `Waiting for ${missing.kind} ${missing.name}` },
      ];
    }

    const functionChildren = workloads.flatMap((workload) => {
      const render = workload.kind === "Deployment" ? deploymentChildren : knativeChildren;
      if (workload.obstacle !== undefined) return [];
      return render(runtime, workload, podAdditions(extensions, view, workload.spec.key));
    });
    for (const { obstacle } of workloads)
      if (obstacle !== undefined) problems.push({ state: "Degraded", ...obstacle });
    await applyNew(functionChildren);
    if (problems.length === 0) await this.#applier.prune(runtime, wanted);
    return problems;
  }

  /** @returns the reason if an extension refuses the spec */
  async #extensionChildren(runtime: ClassRuntime): Promise<readonly Child[] | Health> {
    const { cache, extensions } = this.#components;
    try {
      const children: Child[] = [];
      for (const extension of extensions)
        children.push(...((await extension.children?.(cache.view(runtime))) ?? []));
      return children;
    } catch (error) {
      return { state: "Degraded", reason: "Invalid", message: errorMessage(error) };
    }
  }

  #withTimeout(
    { metadata: { generation } }: ClassRuntime,
    timing: Timing,
    problems: readonly Health[],
  ): readonly Health[] {
    const nowMs = this.#components.clock.now();
    if (problems.length === 0) timing.blocked = undefined;
    else if (timing.blocked?.generation !== generation) timing.blocked = { generation, sinceMs: nowMs };
    const isLate = nowMs >= (timing.blocked?.sinceMs ?? nowMs) + APPLY_TIMEOUT_MS;
    return isLate ? problems.map((problem) => ({ ...problem, state: "Degraded" })) : problems;
  }

  async #writeStatus(runtime: ClassRuntime, status: ClassRuntimeStatus, timing: Timing): Promise<void> {
    const { cache, clock, kube } = this.#components;
    const change = statusChange(runtime.status, status);
    const isRecent = clock.now() < (timing.statusWrittenMs ?? Number.NEGATIVE_INFINITY) + MINOR_CHANGE_MS;
    if (change === "none" || (change === "minor" && isRecent)) return;
    const { name, resourceVersion, uid } = runtime.metadata;
    const object = {
      apiVersion: API_VERSION,
      kind: "ClassRuntime",
      metadata: { name, resourceVersion, uid },
      status,
    };
    cache.rememberRuntime(await kube.apply<ClassRuntime>(`${runtimePath(runtime.metadata)}/status`, object));
    timing.statusWrittenMs = clock.now();
    if (status.state === "Degraded" && runtime.status?.state !== "Degraded") {
      this.#record(runtime, {
        type: "Warning",
        reason: status.reason ?? status.state,
        message: status.message ?? "",
      });
    }
  }

  #record({ metadata }: ClassRuntime, details: EventDetails): void {
    const { clock, kube, logger } = this.#components;
    recordEvent(
      kube,
      { apiVersion: API_VERSION, kind: "ClassRuntime", metadata },
      details,
      clock.now(),
    ).catch((error: unknown) => logger.info({ error }, "Could not record a ClassRuntime event"));
  }
}

function podAdditions(
  extensions: readonly RuntimeExtension[],
  view: RuntimeView,
  functionKey: string,
): PodAdditions {
  const all = extensions.flatMap((extension) => extension.podAdditions?.(view, functionKey) ?? []);
  return { env: all.flatMap(({ env = [] }) => env), volumes: all.flatMap(({ volumes = [] }) => volumes) };
}
