import { listPendingNodes, lookUpPendingNode } from "@pi-controller/access/contract";
import { type PendingNode, parseInput, pendingNodeLookupSchema } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Fingerprint } from "../components/badges.tsx";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay, useMayWithAuthority } from "../context.ts";
import { Field, useDraft } from "../forms/fields.tsx";
import { Form } from "../forms/form.tsx";
import { securityPath } from "../security/paths.ts";
import { type Loaded, useLoaded, useSession } from "../session/session-context.ts";
import { Address, ApproveDialog } from "./approve-dialog.tsx";

/** The nodes waiting for approval, if any. */
export function PendingPanel() {
  const pending = usePendingNodes();
  const [approving, setApproving] = useState<PendingNode | null>(null);
  const nodes = pending.value ?? [];
  return (
    <>
      {nodes.length > 0 && (
        <section class="panel pending" aria-labelledby="pending-title">
          <h2 id="pending-title">
            {nodes.length === 1 ? "1 node is" : `${nodes.length} nodes are`} waiting for approval
          </h2>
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

const LOOK_UP_TIMEOUT_MS = 30_000;

/** Explains how to add a node, lists those found, and looks one up by address where mDNS does not reach. */
export function AddNodeDialog({ onClose }: { readonly onClose: () => void }) {
  const client = useClient();
  const pending = usePendingNodes();
  const may = useMay();
  const [{ address }, field] = useDraft({ address: "" });
  const [chosen, setChosen] = useState<PendingNode | null>(null);
  const lookUp = async () => {
    const lookup = parseInput(pendingNodeLookupSchema, { address: address.trim() }, "look-up");
    setChosen(await client.call(lookUpPendingNode, lookup, { timeoutMs: LOOK_UP_TIMEOUT_MS }));
  };
  if (chosen !== null) return <ApproveDialog node={chosen} onClose={onClose} />;
  const nodes = pending.value ?? [];
  return (
    <Dialog title="Add node" onClose={onClose} wide>
      <div class="stack">
        <ol class="steps">
          <li>Flash a card with Pi-Controller, insert it into the Raspberry Pi, and power it on.</li>
          <li>After about a minute, it appears here. Approve it with its set-up code.</li>
        </ol>
        <section aria-label="Nodes found">
          {nodes.length === 0 ? (
            <p class="waiting" role="status">
              Looking for nodes on this network… none yet.
            </p>
          ) : (
            <PendingList nodes={nodes} onApprove={setChosen} />
          )}
          {pending.error !== null && <p class="problem">{pending.error.message}</p>}
        </section>
        <section aria-label="Look up by address">
          <Form
            action="Look up"
            busyText="Looking up…"
            disabled={address.trim() === ""}
            onSubmit={lookUp}
            secondary={<Button text="Close" onClick={onClose} />}
          >
            <Field
              label="Not listed?"
              {...field("address")}
              placeholder="192.168.1.20"
              hint="Nodes on other networks are not found automatically. Enter the host name or IP address."
            />
          </Form>
        </section>
        {may("create", "join-tokens") && (
          <p class="muted">
            Adding many nodes? Put a <a href={securityPath("join-tokens")}>join token</a> on their cards, and
            they join automatically.
          </p>
        )}
      </div>
    </Dialog>
  );
}

interface PendingListProperties {
  readonly nodes: readonly PendingNode[];
  readonly onApprove: (node: PendingNode) => void;
}

/** Pending nodes, each with its fingerprint and an Approve button. */
function PendingList({ nodes, onApprove }: PendingListProperties) {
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

function stateOf({ joinToken, problem }: PendingNode) {
  if (problem !== null) return <span class="problem">{problem}</span>;
  if (joinToken !== null) return "has a join token: joins automatically";
  return "waiting for its set-up code";
}

/** New nodes are rare, so polling on every second refresh is enough. */
const EVERY_REFRESHES = 2;

/** Polls the pending nodes. The list is empty for a user who may not see them. */
function usePendingNodes(): Loaded<PendingNode[]> {
  const may = useMay()("list", "pending-nodes");
  const round = Math.floor(useSession().refreshes.value / EVERY_REFRESHES);
  return useLoaded(
    async (client, call) => (may ? (await client.call(listPendingNodes, {}, call)).items : []),
    [may, may ? round : 0],
  );
}
