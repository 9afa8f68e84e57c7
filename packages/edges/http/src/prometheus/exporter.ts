import {
  family,
  type MetricFamily,
  type MetricsCollector,
  type Scrape,
} from "@pi-controller/feature/metrics";
import type { CallContext } from "@pi-controller/procedures";
import type { Logger } from "@pi-controller/runtime";
import { MeshError, type NodeId, type NodeView } from "@pi-controller/schema";
import { type TargetGroup, targetGroups } from "./discovery.ts";
import { isReporter, nodeLabels } from "./members.ts";
import { peerMetrics } from "./peer-metrics.ts";
import { prometheusText } from "./text.ts";

export interface MetricsSources {
  readonly collectors: readonly MetricsCollector[];
  /** The nodes that run a peer, including this one. */
  readonly members: () => readonly NodeView[];
  /** Until a starting node has heard from the others, it would report them as absent. */
  readonly isCaughtUp: () => boolean;
}

interface Components extends MetricsSources, Pick<Scrape, "streamsOf"> {
  readonly self: NodeId;
  readonly logger: Logger;
}

/** Answers Prometheus' requests. */
export class Exporter {
  readonly #components: Components;
  /** A collector that keeps failing is logged once. */
  readonly #failing = new Set<MetricsCollector>();

  constructor(components: Components) {
    this.#components = components;
  }

  /** See `targetGroups`. */
  targets(hostName: string): readonly TargetGroup[] {
    return targetGroups(this.#components.members(), hostName);
  }

  /**
   * @param expectedNode the name under which the caller knows this node
   * @returns the metrics that the caller may see, in Prometheus' text format
   * @throws MeshError NOT_FOUND if this node has another name
   */
  async scrape(call: CallContext, expectedNode?: string): Promise<string> {
    const scrape = this.#scrapeOf(call);
    const node = scrape.nodeLabel(scrape.self);
    if (expectedNode !== undefined && expectedNode !== node)
      throw new MeshError("NOT_FOUND", `This node is ${node}, not ${expectedNode}`);
    const results = await Promise.all(this.#components.collectors.map((each) => this.#collect(each, scrape)));
    const families = [
      ...results.flatMap((result) => result ?? []),
      family(peerMetrics.reporter, Number(scrape.isReporter)),
      family(peerMetrics.failures, results.filter((result) => result === undefined).length),
    ];
    const wanted = families.filter((each) => scrape.wants(each));
    return prometheusText(wanted.map((each) => (each.isMeshWide ? each : withNode(each, node))));
  }

  #scrapeOf(call: CallContext): Scrape {
    const { isCaughtUp, self, streamsOf } = this.#components;
    const members = this.#components.members();
    const labels = nodeLabels(members);
    const reports = isCaughtUp() && isReporter(self, members);
    return {
      call,
      self,
      members,
      isReporter: reports,
      wants: ({ isMeshWide, right }) =>
        (reports || !isMeshWide) && (right === undefined || call.requester.refusal(right) === undefined),
      nodeLabel: (node) => labels.get(node) ?? node,
      streamsOf,
    };
  }

  /** @returns undefined if the collector fails, which must not make the whole node look down */
  async #collect(collector: MetricsCollector, scrape: Scrape): Promise<readonly MetricFamily[] | undefined> {
    try {
      const families = await collector(scrape);
      this.#failing.delete(collector);
      return families;
    } catch (error) {
      if (!this.#failing.has(collector)) this.#components.logger.warn({ error }, "Could not collect metrics");
      this.#failing.add(collector);
      return undefined;
    }
  }
}

function withNode(metric: MetricFamily, node: string): MetricFamily {
  if (metric.labels?.includes("node")) return metric;
  return {
    ...metric,
    samples: metric.samples.map((each) => ({ ...each, labels: { ...each.labels, node } })),
  };
}
