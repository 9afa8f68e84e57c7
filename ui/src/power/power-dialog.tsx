import type { OperationView } from "@pi-controller/operations/contract";
import {
  type NodeSelection,
  type PowerAction,
  type PowerPlan,
  planPower,
  restartNodes,
  shutDownNodes,
} from "@pi-controller/power/contract";
import { useState } from "preact/hooks";
import { ListTable } from "../components/list-table.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Remarks } from "../components/remarks.tsx";
import { useClient } from "../context.ts";
import { Field } from "../forms/fields.tsx";
import { CONFIRMED, PasswordDialog } from "../forms/form.tsx";
import { useLoaded } from "../session/session-context.ts";

const actions = {
  restart: { verb: "Restart", procedure: restartNodes },
  shutdown: { verb: "Shut down", procedure: shutDownNodes },
} as const;

interface Properties {
  readonly action: PowerAction;
  /** The ids of the selected nodes. Without any, the dialog offers a label selector that defaults to all nodes. */
  readonly selected: readonly string[];
  readonly onStarted: (operation: OperationView) => void;
  readonly onClose: () => void;
}

/** Shows the plan, and starts it with the user's password. */
export function PowerDialog({ action, onClose, onStarted, selected }: Properties) {
  const client = useClient();
  const [labels, setLabels] = useState("");
  const loaded = useLoaded(
    async (peer, call) => ({
      labels,
      plan: await peer.call(planPower, { action, ...selectionOf(selected, labels) }, call),
    }),
    [labels],
  );
  // The plan of an earlier selector must never be confirmed.
  const plan = loaded.error === null && loaded.value?.labels === labels ? loaded.value.plan : null;
  // Only the nodes that the user has seen go down, even if others match by now.
  const nodes = plan?.nodes.map(({ id }) => id) ?? [];
  const { procedure, verb } = actions[action];
  return (
    <PasswordDialog
      title={`${verb} nodes`}
      action={plan === null || nodes.length === 0 ? verb : plan.title}
      busyText="Starting…"
      danger
      wide
      disabled={nodes.length === 0}
      onSubmit={(password) => client.call(procedure, { nodes, password }, CONFIRMED)}
      onDone={onStarted}
      onClose={onClose}
    >
      {selected.length === 0 && (
        <Field
          label="Labels"
          hint="Such as room=garden. Leave it empty for all nodes"
          value={labels}
          onInput={setLabels}
        />
      )}
      <Problem text={loaded.error?.message ?? null} />
      {plan !== null && <PlanSummary plan={plan} />}
    </PasswordDialog>
  );
}

function selectionOf(selected: readonly string[], labels: string): NodeSelection {
  if (selected.length > 0) return { nodes: [...selected] };
  return labels.trim() === "" ? { all: true } : { labels: labels.trim() };
}

function PlanSummary({ plan: { nodes, remarks, skipped } }: { readonly plan: PowerPlan }) {
  return (
    <div class="stack">
      <ListTable
        label="Nodes in the order in which they go down"
        rows={nodes}
        keyOf={({ id }) => id}
        empty="All selected nodes are skipped."
        columns={[
          {
            label: "Node",
            cell: (node) => (
              <>
                {nodes.indexOf(node) + 1}. <NodeName id={node.id} name={node.name} />
              </>
            ),
          },
          { label: "Pins", cell: ({ pins }) => pins },
          { label: "Pods", cell: ({ pods }) => pods ?? "unknown" },
          {
            label: "Cluster",
            cell: ({ cluster, isDrained }) =>
              isDrained ? `${cluster} (drained first)` : (cluster ?? "none"),
          },
        ]}
      />
      <Remarks remarks={[...skipped.map(({ name, reason }) => `Skipped ${name}: ${reason}.`), ...remarks]} />
    </div>
  );
}
