import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { DeploymentsContext } from "../ports.ts";
import { reportUptime } from "./node-procedures.ts";
import { estimateUptime, isPlausible, type Observation, type Uptime } from "./uptime.ts";

/** Each node then has at least two observers besides itself. */
const OBSERVERS = 3;
const ANSWER_WITHIN_MS = 3_000;
/** Uptime changes slowly, and a file with many deployments should not read the logs again for each. */
const CACHE_MS = 60_000;

export type UptimeSurveyComponents = Pick<DeploymentsContext, "calls" | "clock" | "logger" | "nodes">;

type Report = ReadonlyMap<NodeId, Observation>;

/** Collects what several peers have seen of a cluster's nodes, since no peer can tell how long its own crash lasted. */
export class UptimeSurvey {
  readonly #components: UptimeSurveyComponents;
  readonly #reports = new Map<NodeId, { readonly askedAtMs: number; readonly report: Promise<Report> }>();

  constructor(components: UptimeSurveyComponents) {
    this.#components = components;
  }

  /**
   * Asks this peer, and the first few live ones of `members`. A peer that does not answer is left out.
   *
   * @returns the uptime of each member
   */
  async measure(members: readonly NodeId[], call: CallContext): Promise<(node: NodeId) => Uptime> {
    const { nodes } = this.#components;
    const observers = [
      ...new Set([nodes.self, ...members.filter((id) => nodes.isAlive(id)).slice(0, OBSERVERS)]),
    ];
    const reports = await Promise.all(observers.map((observer) => this.#reportOf(observer, call)));
    return (node) =>
      estimateUptime(
        reports[observers.indexOf(node)]?.get(node),
        reports.filter((_, index) => observers[index] !== node).flatMap((report) => report.get(node) ?? []),
      );
  }

  #reportOf(observer: NodeId, call: CallContext): Promise<Report> {
    const nowMs = this.#components.clock.monotonic();
    const cached = this.#reports.get(observer);
    if (cached !== undefined && nowMs - cached.askedAtMs < CACHE_MS) return cached.report;
    const report = this.#ask(observer, call);
    this.#reports.set(observer, { askedAtMs: nowMs, report });
    return report;
  }

  async #ask(node: NodeId, call: CallContext): Promise<Report> {
    const { calls, logger } = this.#components;
    try {
      const { items } = await calls.call(reportUptime, { node }, { ...call, timeoutMs: ANSWER_WITHIN_MS });
      return new Map(items.filter(isPlausible).map((item) => [item.node, item]));
    } catch (error) {
      logger.info({ error, node }, "Failed to read a node's uptime records; planning without them");
      return new Map();
    }
  }
}
