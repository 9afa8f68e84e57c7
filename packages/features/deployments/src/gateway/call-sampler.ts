import { askPeer, type Network, NO_INPUT, peerMethod } from "@pi-controller/mesh";
import type { Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  type CallFigures,
  combineFigures,
  figuresKey,
  type NodeFigures,
  nodeFiguresSchema,
} from "./call-figures.ts";
import { FIGURES_METHOD } from "./names.ts";

export interface CallSamplerComponents {
  readonly network: Pick<Network, "self" | "request">;
  readonly clock: Pick<Clock, "monotonic">;
  readonly ownFigures: () => NodeFigures;
}

/** The calls that a cluster's nodes delivered between two samples. */
export interface CallSample {
  /** 0 for the first sample, which only sets the baseline. */
  readonly durationMs: number;
  /** Summed over the nodes. A function without calls may be missing. */
  readonly functions: readonly CallFigures[];
  /** Nodes whose calls are not included, because they did not answer now or the last time. */
  readonly missingNodes: readonly NodeId[];
}

const TIMEOUT_MS = 2_000;
const figuresMethod = peerMethod({
  name: FIGURES_METHOD,
  input: NO_INPUT,
  output: nodeFiguresSchema,
  maxResponseBytes: 1024 * 1024,
});

/** Collects call figures from the nodes of a cluster, for its leader. It has no timer: the caller sets the pace. */
export class CallSampler {
  readonly #components: CallSamplerComponents;
  #previous = new Map<NodeId, NodeFigures | undefined>();
  #previousMs: number | undefined;

  constructor(components: CallSamplerComponents) {
    this.#components = components;
  }

  /** Returns what has happened since the previous sample. Takes at most 2 s; do not overlap calls. */
  async sample(nodes: readonly NodeId[]): Promise<CallSample> {
    const nowMs = this.#components.clock.monotonic();
    const current = new Map(
      await Promise.all(nodes.map(async (node) => [node, await this.#ask(node)] as const)),
    );
    const totals = new Map<string, CallFigures>();
    const missingNodes: NodeId[] = [];
    for (const [node, now] of current) {
      const before = this.#previous.get(node);
      if (now === undefined || before === undefined) {
        missingNodes.push(node);
        continue;
      }
      for (const figures of increase(before, now)) {
        const total = totals.get(figuresKey(figures));
        totals.set(figuresKey(figures), total === undefined ? figures : combineFigures(total, figures));
      }
    }
    const durationMs = nowMs - (this.#previousMs ?? nowMs);
    this.#previous = current;
    this.#previousMs = nowMs;
    return { durationMs, functions: [...totals.values()], missingNodes };
  }

  async #ask(node: NodeId): Promise<NodeFigures | undefined> {
    const { network, ownFigures } = this.#components;
    if (node === network.self) return ownFigures();
    try {
      return await askPeer(network, node, figuresMethod, undefined, { timeoutMs: TIMEOUT_MS });
    } catch (error) {
      if (error instanceof MeshError) return undefined;
      throw error;
    }
  }
}

/** Counters start again at zero when a peer restarts. */
function increase(before: NodeFigures, now: NodeFigures): readonly CallFigures[] {
  if (before.bootEpoch !== now.bootEpoch) return now.functions;
  const baselines = new Map(before.functions.map((figures) => [figuresKey(figures), figures]));
  return now.functions.map((figures) => {
    const baseline = baselines.get(figuresKey(figures));
    return baseline === undefined ? figures : combineFigures(figures, baseline, -1);
  });
}
