import { type ClusterChange, type ClusterView, recoverCluster } from "@pi-controller/clusters/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { SelectField } from "../forms/fields.tsx";
import { ChangeDialog } from "./change-dialog.tsx";

interface Properties {
  readonly cluster: ClusterView;
  readonly onStarted: (change: ClusterChange) => void;
}

/** Offers a recovery while the cluster's state calls for one. */
export function RecoveryNotice({ cluster, onStarted }: Properties) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      {cluster.needsRecovery && (
        <div class="notice with-remedy">
          <span>
            If servers have new addresses, or most of them are lost for good, you can recover the cluster
            without a backup.
          </span>
          <Button text="Recover" onClick={() => setOpen(true)} />
        </div>
      )}
      {isOpen && <RecoveryDialog cluster={cluster} onStarted={onStarted} onClose={() => setOpen(false)} />}
    </>
  );
}

function RecoveryDialog({ cluster, ...dialog }: Properties & { readonly onClose: () => void }) {
  const [from, setFrom] = useState("");
  const servers = cluster.nodes.filter(({ role }) => role === "server");
  return (
    <ChangeDialog
      title={`Recover ${cluster.id}`}
      action="Recover cluster"
      danger
      wanted={{ id: cluster.id, ...(from !== "" && { from }) }}
      change={(client, input, call) => client.call(recoverCluster, input, call)}
      {...dialog}
    >
      {cluster.state === "unreachable" && (
        <SelectField
          label="Recover from"
          name="from"
          value={from}
          onChange={setFrom}
          choices={[
            ["", "The server with the newest data"],
            ...servers.map(({ name, node }) => [node, name] as const),
          ]}
        />
      )}
    </ChangeDialog>
  );
}
