import { askPeer } from "@pi-controller/mesh";
import { isGone } from "@pi-controller/procedures";
import { type NodeId } from "@pi-controller/schema";
import type { Components } from "./components.ts";
import { MAX_HOPS, REPORT_TIMEOUT_MS, type Report, reportMethod, verifyReport } from "./report.ts";

/** A node's report, or why there is none. */
export type Outcome = Report | "no-answer";

/** The hops from this node to the one that reports. */
type Route = readonly NodeId[];

type LinkSurveyComponents = Pick<Components, "clock" | "membership" | "network" | "newId" | "signer">;

const MAX_CONCURRENT_REQUESTS = 24;
const MAX_ROUTES_PER_NODE = 3;
/** Leaves time for this node's own report within the 8 s that a request may take. */
const SURVEY_TIMEOUT_MS = 6_000;

/**
 * Collects the reports of all nodes, breadth first and over existing connections only. Each report shows routes to further
 * nodes, so the survey finds its way through a sparse mesh and around broken links. An instance runs once.
 */
export class LinkSurvey {
  readonly #components: LinkSurveyComponents;
  readonly #id: string;
  readonly #members: ReadonlySet<NodeId>;
  readonly #endMs: number;
  readonly #outcomes = new Map<NodeId, Outcome>();
  /** The routes still to try, for the nodes that have not reported. */
  readonly #untried = new Map<NodeId, Route[]>();
  readonly #routeCounts = new Map<NodeId, number>();
  readonly #asking = new Map<NodeId, Promise<void>>();

  constructor(components: LinkSurveyComponents) {
    this.#components = components;
    this.#id = components.newId();
    this.#members = new Set(components.membership.all());
    this.#endMs = components.clock.monotonic() + SURVEY_TIMEOUT_MS;
  }

  /** @returns the outcome for this node, and for each node that was asked */
  async run(ownReport: Report): Promise<ReadonlyMap<NodeId, Outcome>> {
    this.#record(this.#components.network.self, [], ownReport);
    for (this.#askMore(); this.#asking.size > 0; this.#askMore()) await Promise.race(this.#asking.values());
    return this.#outcomes;
  }

  #askMore(): void {
    const timeoutMs = Math.min(REPORT_TIMEOUT_MS, this.#endMs - this.#components.clock.monotonic());
    for (const [node, routes] of this.#untried) {
      if (timeoutMs <= 0 || this.#asking.size >= MAX_CONCURRENT_REQUESTS) return;
      const route = this.#asking.has(node) ? undefined : routes.shift();
      if (route === undefined) continue;
      if (routes.length === 0) this.#untried.delete(node);
      const asking = this.#ask(node, route, timeoutMs).then((outcome) => {
        this.#asking.delete(node);
        this.#record(node, route, outcome);
      });
      this.#asking.set(node, asking);
    }
  }

  async #ask(node: NodeId, [first = node, ...route]: Route, timeoutMs: number): Promise<Outcome> {
    const { network, signer } = this.#components;
    const survey = this.#id;
    try {
      const answer = await askPeer(network, first, reportMethod, { survey, route }, { timeoutMs });
      return verifyReport(signer, { author: node, survey }, answer) ?? "no-answer";
    } catch {
      return "no-answer";
    }
  }

  #record(node: NodeId, route: Route, outcome: Outcome): void {
    this.#outcomes.set(node, outcome);
    if (outcome === "no-answer") return;
    this.#untried.delete(node);
    if (route.length >= MAX_HOPS) return;
    const reached = outcome.filter(({ state }) => state === "connected" || state === "inbound-only");
    // A node that lists a peer several times must not use up all routes to it.
    for (const peer of new Set(reached.map((link) => link.peer))) this.#addRoute(peer, [...route, peer]);
  }

  #addRoute(node: NodeId, route: Route): void {
    if (!this.#members.has(node) || Array.isArray(this.#outcomes.get(node))) return;
    const count = this.#routeCounts.get(node) ?? 0;
    // Connections outlive a node by some seconds, and each attempt would then wait for its timeout.
    if (count >= (isGone(this.#components.membership, node) ? 1 : MAX_ROUTES_PER_NODE)) return;
    this.#routeCounts.set(node, count + 1);
    this.#untried.set(node, [...(this.#untried.get(node) ?? []), route]);
  }
}
