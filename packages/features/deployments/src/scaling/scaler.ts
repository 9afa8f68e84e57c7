import { KubeError } from "@pi-controller/kube";
import { attemptEach, Reconciler, type Service, SingleTimer, Subscriptions } from "@pi-controller/runtime";
import type { DeploymentsComponents } from "../ports.ts";
import type { ClassRuntimes, LeaderTerm } from "../runtime/leader-term.ts";
import { MAX_SCALING_STEPS, type ScalingStep } from "../runtime/status.ts";
import { decide, lookbackMs, windowsOf } from "./decide.ts";
import { type Sample, windowOf } from "./load.ts";
import { LoadMeter, type LoadMeterComponents, type Measurement } from "./load-meter.ts";
import { type Target, targetsOf } from "./targets.ts";

const MIN_INTERVAL_MS = 1_000;
const MAX_INTERVAL_MS = 10_000;
const SAMPLES_PER_WINDOW = 4;

export interface ScalerComponents extends LoadMeterComponents, Pick<DeploymentsComponents, "now" | "random"> {
  readonly clock: DeploymentsComponents["clock"];
  readonly events: Pick<DeploymentsComponents["events"], "emit">;
}

export interface ScalerTerm extends Pick<LeaderTerm, "cluster" | "kube"> {
  readonly runtimes: Pick<ClassRuntimes, "all" | "observe" | "setScaling" | "view">;
}

/** The samples of one scaling target. They start over when the target's `id` changes. */
interface Series {
  readonly samples: readonly Sample[];
  /** How long the number of ready replicas has been `readyReplicas`. */
  readonly steadyMs: number;
  readonly readyReplicas: number;
}

/** Enforces the requirements of one cluster's functions. It runs on the leader, and sets no timer unless a function has requirements. */
export class Scaler implements Service {
  readonly name = "scaler";
  readonly #components: ScalerComponents;
  readonly #term: ScalerTerm;
  readonly #passes: Reconciler;
  readonly #timer: SingleTimer;
  readonly #subscriptions = new Subscriptions();
  readonly #stopping = new AbortController();
  #meter: LoadMeter | undefined;
  /** By `Target.id`. */
  #series = new Map<string, Series>();

  constructor(components: ScalerComponents, term: ScalerTerm) {
    this.#components = components;
    this.#term = term;
    this.#timer = new SingleTimer(components.clock, () => this.#passes.trigger());
    this.#passes = new Reconciler(components, {
      pass: () => this.#pass().finally(() => this.#schedule(this.#targets())),
      failureMessage: "Scaling failed",
      retry: false,
    });
  }

  async start(): Promise<void> {
    const { runtimes } = this.#term;
    this.#subscriptions.add(runtimes.observe((runtime) => this.#schedule(targetsOf(runtimes.view(runtime)))));
    this.#schedule(this.#targets());
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#passes.stop();
    this.#timer.cancel();
    this.#stopping.abort();
    await this.#passes.settled();
  }

  #targets(): readonly Target[] {
    const { runtimes } = this.#term;
    return runtimes.all().flatMap((runtime) => targetsOf(runtimes.view(runtime)));
  }

  #schedule(targets: readonly Target[]): void {
    if (targets.length === 0 || this.#passes.isStopped) return;
    const shortestMs = Math.min(...targets.flatMap(({ goals }) => Object.values(windowsOf(goals))));
    this.#timer.ensure(Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, shortestMs / SAMPLES_PER_WINDOW)));
  }

  async #pass(): Promise<void> {
    const targets = this.#targets();
    // After a pause, the first measurement would span all of it.
    this.#meter =
      targets.length === 0 ? undefined : (this.#meter ?? new LoadMeter(this.#components, this.#term));
    const measurements = (await this.#meter?.measure(targets, this.#stopping.signal)) ?? [];
    this.#series = new Map(
      measurements.map((each) => [each.target.id, extend(this.#series.get(each.target.id), each)]),
    );
    // Read again, because the ClassRuntimes may have changed during the measurement.
    await attemptEach(this.#targets(), async (target) => {
      const samples = this.#series.get(target.id)?.samples ?? [];
      const step = decide({ ...target, samples, nowMs: this.#components.now() });
      if (step !== undefined && !this.#passes.isStopped) await this.#record(target, step);
    });
  }

  /** Of two leaders that decide at once, one gets a conflict, so each decision is made and reported once. */
  async #record({ history, runtime, spec }: Target, step: ScalingStep): Promise<void> {
    const { events, logger, network } = this.#components;
    const { action, decidedAt, from, isApplied, reason, to } = step;
    const decision = {
      replicas: to,
      reason,
      decidedAt,
      history: [step, ...history].slice(0, MAX_SCALING_STEPS),
    };
    try {
      await this.#term.runtimes.setScaling(runtime, spec.key, decision);
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if (error.status !== 409)
        logger.warn({ error, runtime: runtime.metadata.name }, "Could not record a scaling decision");
      return;
    }
    const change = isApplied ? "decided" : "recommended";
    events.emit(`deployments.scaling.${action === "up" || action === "down" ? change : "limited"}`, {
      node: network.self,
      data: {
        deployment: runtime.spec.deployment,
        cluster: this.#term.cluster.id,
        function: spec.key,
        from,
        to,
        reason,
      },
    });
  }
}

/** Adds a sample, unless its figures still cover a time with a different replica count. Drops samples that no window needs. */
function extend(series: Series | undefined, { lagMs, sample, target }: Measurement): Series {
  const { durationMs, readyReplicas } = sample;
  // The first interval began before the decision or revision that started this series.
  if (series === undefined) return { samples: [], steadyMs: 0, readyReplicas };
  const steadyMs = series.readyReplicas === readyReplicas ? series.steadyMs + durationMs : 0;
  if (steadyMs < lagMs) return { samples: [], steadyMs, readyReplicas };
  const samples = [...series.samples, sample];
  return { samples: windowOf(samples, lookbackMs(target)) ?? samples, steadyMs, readyReplicas };
}
