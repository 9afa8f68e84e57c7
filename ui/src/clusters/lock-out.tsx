import {
  type ClusterChange,
  type ClusterView,
  removeUnknownNode,
  rotateClusterTokens,
} from "@pi-controller/clusters/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { ChangeDialog } from "./change-dialog.tsx";

interface Properties {
  readonly cluster: ClusterView;
  readonly onStarted: (change: ClusterChange) => void;
}

export function RotateTokensButton({ cluster, onStarted }: Properties) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button text="Replace tokens" disabled={cluster.operation !== null} onClick={() => setOpen(true)} />
      {isOpen && (
        <ChangeDialog
          title={`Replace the tokens of ${cluster.id}?`}
          action="Replace tokens"
          wanted={{ id: cluster.id }}
          change={(client, input, call) => client.call(rotateClusterTokens, input, call)}
          onStarted={onStarted}
          onClose={() => setOpen(false)}
        >
          <p>Do this after a server was stolen or sold, so that it cannot join the cluster again.</p>
        </ChangeDialog>
      )}
    </>
  );
}

/** The nodes that only Kubernetes lists. Renders nothing if there are none. */
export function UnknownNodes({
  cluster,
  mayChange,
  onStarted,
}: Properties & { readonly mayChange: boolean }) {
  const [removing, setRemoving] = useState<string | null>(null);
  const { id, operation, unknownNodes = [] } = cluster;
  if (unknownNodes.length === 0 || operation !== null) return null;
  const actions = (name: string) => <Button text="Remove" of={name} onClick={() => setRemoving(name)} />;
  return (
    <>
      <ListTable
        label="Unknown nodes"
        rows={unknownNodes}
        keyOf={(name) => name}
        empty={null}
        columns={[
          { label: "Unknown node", cell: (name) => name },
          { label: "Problem", cell: () => "Kubernetes lists it, but the mesh does not manage it" },
        ]}
        actions={mayChange ? actions : undefined}
      />
      {removing !== null && (
        <ChangeDialog
          title={`Remove ${removing} from the cluster?`}
          action="Remove node"
          danger
          wanted={{ id, name: removing }}
          change={(client, input, call) => client.call(removeUnknownNode, input, call)}
          onStarted={onStarted}
          onClose={() => setRemoving(null)}
        />
      )}
    </>
  );
}
