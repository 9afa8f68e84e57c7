import "../topology/topology.css";
import { getLinks } from "@pi-controller/client/routes";
import type { ClusterView } from "@pi-controller/clusters/contract";
import type { OperationView } from "@pi-controller/operations/contract";
import type { NodeView } from "@pi-controller/schema";
import type { Link } from "@pi-controller/topology/contract";
import { linksByNode } from "@pi-controller/topology/contract/link-summary";
import { useMemo } from "preact/hooks";
import { NoDataYet } from "../components/loaded-content.tsx";
import { useWidth } from "../components/use-width.ts";
import { useMay } from "../context.ts";
import { sortNodes } from "../nodes/node-list.ts";
import { useNodes, useSession } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { GraphLinks, Legend } from "../topology/graph-links.tsx";
import { NodeCards } from "./node-cards.tsx";
import { NodeRing, RingNotes } from "./node-ring.tsx";
import { pictureLayout } from "./picture-layout.ts";
import { currentLinks, picturedNode } from "./pictured-node.ts";
import { Summary } from "./summaries.tsx";

/** A survey of the links asks every node for a report. */
const SURVEY_EVERY_MS = 60_000;
/** A node that has just returned is still connecting when the first survey reaches it. */
const SETTLE_MS = 12_000;

interface Properties {
  readonly clusters: readonly ClusterView[];
  readonly operations: readonly OperationView[];
}

/** The nodes with their links, gauges and roles. */
export function MeshPicture({ clusters, operations }: Properties) {
  const known = useNodes();
  const nodes = useMemo(
    () =>
      sortNodes(
        known.filter(({ kind }) => kind === "peer"),
        { column: "name", descending: false },
      ),
    [known],
  );
  const upCount = nodes.filter(({ membership }) => membership.state === "alive").length;
  const links = useLinks(nodes, upCount);
  const [frame, availableWidth] = useWidth();
  const layout = useMemo(() => pictureLayout(nodes.length, availableWidth), [nodes.length, availableWidth]);
  const linked = useMemo(() => {
    const byNode = linksByNode(links);
    return nodes.map(({ id }) => ({ id, links: byNode.get(id) ?? [] }));
  }, [nodes, links]);
  const pictured = nodes.map((node) => picturedNode(node, clusters, operations));
  const { height, labels, width } = layout;
  const hasCards = labels === "upright";
  return (
    <Summary
      title="Nodes"
      href="nodes"
      figure={nodes.length === 0 ? undefined : `${upCount} of ${nodes.length} up`}
    >
      <div class="mesh-picture link-drawing" ref={frame}>
        {nodes.length === 0 ? (
          <NoDataYet />
        ) : (
          <svg
            aria-hidden="true"
            width={width}
            height={height}
            viewBox={`${-width / 2} ${-height / 2} ${width} ${height}`}
          >
            <GraphLinks layout={layout} nodes={linked} selected={undefined} />
            {!hasCards && <NodeRing layout={layout} nodes={pictured} />}
          </svg>
        )}
        {hasCards && <NodeCards layout={layout} nodes={pictured} />}
      </div>
      {!hasCards && <RingNotes nodes={pictured} />}
      {links.some(({ state }) => state !== "up") && (
        <div class="link-drawing">
          <Legend links={links} />
        </div>
      )}
    </Summary>
  );
}

/** Surveys the links once a minute, and twice when a node has come or gone. The picture does without them if that fails. */
function useLinks(nodes: readonly NodeView[], upCount: number): readonly Link[] {
  const isWanted = useMay()("get", "topology") && nodes.length > 1;
  const session = useSession();
  const changedMs = useMemo(() => session.monotonic(), [upCount]);
  const round = Math.floor((session.monotonic() - changedMs - SETTLE_MS) / SURVEY_EVERY_MS);
  const { value } = usePolled(
    async (client, call) => (isWanted ? (await client.call(getLinks, {}, call)).links : []),
    `${round} ${upCount}`,
    [isWanted],
  );
  return useMemo(() => currentLinks(value ?? [], nodes), [value, nodes]);
}
