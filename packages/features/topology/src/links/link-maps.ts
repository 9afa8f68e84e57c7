import { FULL_MESH_SIZE } from "@pi-controller/mesh";
import { expectMember } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { LinkMap, SurveyedNode } from "../contract/index.ts";
import type { Components } from "./components.ts";
import { mergeReports } from "./merge.ts";
import type { Report } from "./report.ts";
import type { LinkReporter } from "./reporter.ts";
import { LinkSurvey } from "./survey.ts";

/** Keep-alive pings are 5 s apart, so a newer map would show little that is new. */
const MIN_REUSE_MS = 4_000;
/** Limits a node to 20 reports a second on average, however large the mesh is. */
const REUSE_MS_PER_NODE = 50;

type LinkMapComponents = Components & { readonly reporter: Pick<LinkReporter, "report"> };

/** Serves the link map. All viewers share one survey, and its result for a few seconds. */
export class LinkMaps {
  readonly #components: LinkMapComponents;
  #current: Promise<LinkMap> | undefined;

  constructor(components: LinkMapComponents) {
    this.#components = components;
  }

  /**
   * @param node limits the map to this node and its links
   * @throws MeshError NOT_FOUND if it is not a member
   */
  async get(node: NodeId | undefined): Promise<LinkMap> {
    if (node !== undefined) expectMember(this.#components.membership, node);
    this.#current ??= this.#survey().finally(() => this.#forgetLater());
    const map = await this.#current;
    if (node === undefined) return map;
    return {
      ...map,
      nodes: map.nodes.filter(({ id }) => id === node),
      links: map.links.filter(({ from, to }) => from === node || to === node),
    };
  }

  /** Uses a timer instead of an expiry time, so that a large map does not stay in memory after its last viewer has left. */
  #forgetLater(): void {
    const { clock, membership } = this.#components;
    const reuseMs = Math.max(MIN_REUSE_MS, REUSE_MS_PER_NODE * membership.all().length);
    clock.setTimer(() => {
      this.#current = undefined;
    }, reuseMs);
  }

  async #survey(): Promise<LinkMap> {
    const { clock, membership, network, reporter } = this.#components;
    const measuredAt = new Date(clock.now()).toISOString();
    const ownReport = await reporter.report();
    const outcomes = await new LinkSurvey(this.#components).run(ownReport);
    const reports = new Map<NodeId, Report>();
    for (const [id, outcome] of outcomes) if (typeof outcome !== "string") reports.set(id, outcome);
    const nodes = membership.all().map((id): SurveyedNode => {
      const outcome = outcomes.get(id) ?? "not-asked";
      const report = typeof outcome === "string" ? outcome : "answered";
      return { id, name: membership.nameOf(id), state: membership.stateOf(id), report };
    });
    nodes.sort(byName);
    const isSparse = nodes.length > FULL_MESH_SIZE;
    return { seenFrom: network.self, measuredAt, isSparse, nodes, links: mergeReports(nodes, reports) };
  }
}

/** Does not use `localeCompare`, whose tables would cost the peer more memory than this whole feature. */
function byName(one: SurveyedNode, other: SurveyedNode): number {
  return Number(one.name > other.name) - Number(one.name < other.name);
}
