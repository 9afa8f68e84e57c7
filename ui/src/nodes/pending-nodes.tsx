import type { PendingNode } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Fingerprint } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Ago } from "../components/time.tsx";
import { useMayWithAuthority } from "../context.ts";
import { Address, ApproveDialog } from "./approve-dialog.tsx";
import { usePendingNodes, waitingSentence } from "./use-pending-nodes.ts";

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
