import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { StateBadge } from "../../../components/badges.tsx";
import { Button } from "../../../components/button.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { LoadedContent } from "../../../components/loaded-content.tsx";
import { Panel } from "../../../components/panel.tsx";
import { NodeLink, usePeers } from "../parts.tsx";
import { Readiness, useAppNode } from "./readiness.tsx";

/** Each node that is shown is asked, so a large mesh is shown in parts. */
const NODES_AT_ONCE = 8;

/** Which nodes can run apps. */
export function ReadyNodes() {
  const peers = usePeers();
  const [count, setCount] = useState(NODES_AT_ONCE);
  return (
    <Panel title="Nodes for apps">
      <div class="app-table ready-nodes">
        <ListTable
          label="Nodes for apps"
          keepsWords
          rows={peers.slice(0, count)}
          keyOf={({ id }) => id}
          empty="Loading…"
          columns={[
            { label: "Node", cell: ({ id }) => <NodeLink id={id} /> },
            {
              label: "State",
              cell: (node) =>
                node.membership.state === "alive" ? <NodeState node={node} /> : <StateBadge node={node} />,
            },
          ]}
        />
      </div>
      {peers.length > count && (
        <Button text="Show more nodes" onClick={() => setCount(count + NODES_AT_ONCE)} />
      )}
    </Panel>
  );
}

function NodeState({ node }: { readonly node: NodeView }) {
  const loaded = useAppNode(node.id);
  return (
    <LoadedContent loaded={loaded}>
      {(report) => <Readiness report={report} onChange={loaded.reload} />}
    </LoadedContent>
  );
}
