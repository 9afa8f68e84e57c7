import { listPendingNodes } from "@pi-controller/access/contract";
import type { PendingNode } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Fingerprint } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Ago } from "../components/time.tsx";
import { useMay, useMayWithAuthority } from "../context.ts";
import { AttentionItem } from "../overview/attention-item.tsx";
import { type Loaded, useLoaded, useSession } from "../session/session-context.ts";
import { Address, ApproveDialog } from "./approve-dialog.tsx";

export function waitingSentence({ length }: readonly PendingNode[]): string {
  return `${length === 1 ? "1 node is" : `${length} nodes are`} waiting for approval`;
}

/** The nodes waiting for approval, if any. */
export function PendingPanel() {
  const pending = usePendingNodes();
  const [approving, setApproving] = useState<PendingNode | null>(null);
  const nodes = pending.value ?? [];
  return (
    <>
      {nodes.length > 0 && (
        <section class="panel pending" aria-labelledby="pending-title">
          <h2 id="pending-title">{waitingSentence(nodes)}</h2>
          <PendingList nodes={nodes} onApprove={setApproving} />
        </section>
      )}
      <p class="visually-hidden" role="status">
        {nodes.length === 0 ? "" : `Waiting for approval: ${nodes.map(({ name }) => name).join(", ")}`}
      </p>
      {approving !== null && (
        <ApproveDialog
          node={approving}
          onClose={() => {
            setApproving(null);
            pending.reload();
          }}
        />
      )}
    </>
  );
}

/** The overview's reminder of the nodes that are waiting for approval. */
export function PendingAttention() {
  const nodes = usePendingNodes().value ?? [];
  if (nodes.length === 0) return null;
  return (
    <AttentionItem severity="info" title={waitingSentence(nodes)} link={{ href: "nodes", text: "Review" }}>
      {nodes.map(({ name }) => name).join(", ")}
    </AttentionItem>
  );
}

interface PendingListProperties {
  readonly nodes: readonly PendingNode[];
  readonly onApprove: (node: PendingNode) => void;
}

/** Pending nodes, each with its fingerprint and an Approve button. */
export function PendingList({ nodes, onApprove }: PendingListProperties) {
  const mayApprove = useMayWithAuthority()("approve", "pending-nodes");
  const approve = (node: PendingNode) => (
    <Button text="Approve" of={node.name} look="primary" onClick={() => onApprove(node)} />
  );
  return (
    <ListTable
      label="Nodes waiting for approval"
      rows={nodes}
      keyOf={({ id }) => id}
      empty={<p>No nodes found.</p>}
      columns={[
        { label: "Name", cell: ({ name }) => <b>{name}</b> },
        { label: "Fingerprint", cell: ({ fingerprint }) => <Fingerprint text={fingerprint} /> },
        { label: "Found", cell: ({ foundAt }) => <Ago timestamp={foundAt} /> },
        { label: "Address", cell: ({ addresses }) => <Address addresses={addresses} /> },
        { label: "State", cell: stateOf },
      ]}
      actions={mayApprove ? approve : undefined}
    />
  );
}

function stateOf({ acceptsLogin, joinToken, problem }: PendingNode) {
  if (problem !== null) return <span class="problem">{problem}</span>;
  if (joinToken !== null) return "has a join token: joins automatically";
  return acceptsLogin === true ? "waiting for its user and password" : "waiting for its set-up code";
}

/** New nodes are rare, so polling on every second refresh is enough. */
const EVERY_REFRESHES = 2;

/** Polls the pending nodes. The list is empty for a user who may not see them. */
export function usePendingNodes(): Loaded<PendingNode[]> {
  const may = useMay()("list", "pending-nodes");
  const round = Math.floor(useSession().refreshes.value / EVERY_REFRESHES);
  return useLoaded(
    async (client, call) => (may ? (await client.call(listPendingNodes, {}, call)).items : []),
    [may, may ? round : 0],
  );
}
