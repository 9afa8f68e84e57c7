import {
  type ClusterChange,
  type ClusterNodeView,
  type ClusterView,
  removeClusterNode,
} from "@pi-controller/clusters/contract";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { SimulatedTag } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Panel } from "../components/panel.tsx";
import { FromNow } from "../components/time.tsx";
import { useMay } from "../context.ts";
import { nodePath } from "../nodes/paths.ts";
import { NodesWithoutPeer } from "./adoption.tsx";
import { ChangeDialog, RemovalDialog } from "./change-dialog.tsx";
import { ClusterBadge } from "./cluster-state.tsx";
import { UnknownNodes } from "./lock-out.tsx";
import { CordonButton, DrainDialog } from "./maintenance.tsx";

interface Properties {
  readonly cluster: ClusterView;
  readonly onChange: () => void;
  readonly onStarted: (change: ClusterChange) => void;
}

/** A cluster's nodes, with the buttons that cordon, drain and remove them. */
export function NodesPanel({ cluster, onChange, onStarted }: Properties) {
  const [open, setOpen] = useState<{
    readonly kind: "drain" | "remove";
    readonly node: ClusterNodeView;
  } | null>(null);
  const mayChange = useMay()("update", "clusters", cluster.id) && cluster.operation === null;
  const dialog = { onStarted, onClose: () => setOpen(null) };
  // The volumes of an adopted cluster are not ours to delete.
  const Removal = cluster.adoption ? ChangeDialog : RemovalDialog;
  const actions = (node: ClusterNodeView) => (
    <>
      <CordonButton cluster={cluster.id} node={node} onDone={onChange} />
      <Button text="Drain" of={node.name} onClick={() => setOpen({ kind: "drain", node })} />
      {cluster.nodes.length > 1 && (
        <Button text="Remove" of={node.name} onClick={() => setOpen({ kind: "remove", node })} />
      )}
    </>
  );
  return (
    <Panel title="Nodes" label="Cluster nodes">
      <NodeTable cluster={cluster} actions={mayChange ? actions : undefined} />
      <NodesWithoutPeer cluster={cluster} />
      <UnknownNodes cluster={cluster} mayChange={mayChange} onStarted={onStarted} />
      {open?.kind === "drain" && <DrainDialog cluster={cluster.id} node={open.node} {...dialog} />}
      {open?.kind === "remove" && (
        <Removal
          danger
          title={`Remove ${open.node.name} from the cluster?`}
          action="Remove node"
          wanted={{ id: cluster.id, node: open.node.node }}
          change={(client, input, call) => client.call(removeClusterNode, input, call)}
          {...dialog}
        >
          {!cluster.adoption && (
            <p>Its pods are moved to other nodes first. Volumes do not move with them.</p>
          )}
        </Removal>
      )}
    </Panel>
  );
}

interface TableProperties {
  readonly cluster: ClusterView;
  readonly actions: ((node: ClusterNodeView) => ComponentChildren) | undefined;
}

function NodeTable({ cluster, actions }: TableProperties) {
  return (
    <ListTable
      label="Cluster nodes"
      rows={cluster.nodes}
      keyOf={({ node }) => node}
      empty={
        <p>
          {cluster.operation === null || cluster.state === "deleting"
            ? "This cluster has no nodes left."
            : "Its nodes appear here as they are prepared."}
        </p>
      }
      columns={[
        {
          label: "Node",
          cell: ({ name, node, simulated }) => (
            <>
              <a class="cluster-node-name" href={nodePath(node)}>
                <NodeName id={node} name={name} />
              </a>{" "}
              {simulated && <SimulatedTag />}
            </>
          ),
        },
        {
          label: "Role",
          cell: ({ role, reason }) => (
            <span class="whole-words" title={reason}>
              {role}
            </span>
          ),
        },
        {
          label: "State",
          cell: ({ drift, state }) => (
            <>
              <ClusterBadge state={state} />
              {drift.map((text) => (
                <small key={text} class="problem node-drift">
                  {text}
                </small>
              ))}
            </>
          ),
        },
        {
          label: "K3s",
          cell: ({ version }) => (
            <span class={version === null ? "muted whole-words" : "whole-words"}>{version ?? "unknown"}</span>
          ),
        },
        {
          label: "Certificates expire",
          cell: ({ certificateExpiresAt: end }) => (
            <span class="cluster-node-expiry">
              {end === null ? <span class="muted">unknown</span> : <FromNow timestamp={end} />}
            </span>
          ),
        },
      ]}
      actions={actions}
    />
  );
}
