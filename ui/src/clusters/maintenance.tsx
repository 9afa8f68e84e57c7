import {
  type ClusterChange,
  type ClusterNodeView,
  cordonNode,
  drainClusterNode,
  uncordonNode,
} from "@pi-controller/clusters/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import { Checkbox } from "../forms/fields.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";
import { ChangeDialog } from "./change-dialog.tsx";

interface Properties {
  readonly cluster: string;
  readonly node: ClusterNodeView;
}

/** Cordons a ready node, or uncordons a cordoned one. */
export function CordonButton({ cluster, node, onDone }: Properties & { readonly onDone: () => void }) {
  const client = useClient();
  const submission = useSubmission(onDone);
  if (node.state !== "ready" && node.state !== "cordoned") return null;
  const [text, procedure] =
    node.state === "cordoned" ? (["Uncordon", uncordonNode] as const) : (["Cordon", cordonNode] as const);
  return (
    <>
      <Button
        text={text}
        of={node.name}
        title={procedure.summary}
        disabled={submission.busy}
        onClick={() => void submission.run(() => client.call(procedure, { id: cluster, node: node.node }))}
      />
      <SubmissionError of={submission} />
    </>
  );
}

interface DrainProperties extends Properties {
  readonly onStarted: (change: ClusterChange) => void;
  readonly onClose: () => void;
}

export function DrainDialog({ cluster, node, ...dialog }: DrainProperties) {
  const [ignoreUnmanaged, setIgnoreUnmanaged] = useState(false);
  return (
    <ChangeDialog
      title={`Drain ${node.name}?`}
      action="Drain node"
      wanted={{ id: cluster, node: node.node, ignoreUnmanaged }}
      change={(client, input, call) => client.call(drainClusterNode, input, call)}
      {...dialog}
    >
      <p>
        Its pods move to other nodes, as fast as their disruption budgets allow. It gets no new ones until you
        uncordon it.
      </p>
      <Checkbox value={ignoreUnmanaged} onChange={setIgnoreUnmanaged}>
        Leave pods without a controller running
      </Checkbox>
    </ChangeDialog>
  );
}
