import {
  type NodePower,
  type PowerState,
  powerStateLabels,
  protectNode,
  unprotectNode,
} from "@pi-controller/power/contract";
import type { MembershipState } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { ListTable } from "../components/list-table.tsx";
import { NodeName, useNodeName } from "../components/node-name.tsx";
import { useClient, useMay } from "../context.ts";
import { Checkbox, Field } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useCreatingSave } from "../forms/revision.tsx";
import { SubmissionError, useSubmission } from "../forms/submission.tsx";

const badgeLooks: Readonly<Record<PowerState, MembershipState>> = {
  on: "alive",
  restarting: "suspect",
  "shutting down": "suspect",
  off: "left",
  offline: "dead",
};

interface Properties {
  readonly nodes: readonly NodePower[];
  readonly selected: ReadonlySet<string>;
  /** Without it, the table has no checkboxes. */
  readonly onSelect: ((selected: ReadonlySet<string>) => void) | undefined;
  /** Called after a protection has changed. */
  readonly onChange: () => void;
}

export function PowerTable({ nodes, onChange, onSelect, selected }: Properties) {
  const client = useClient();
  const mayProtect = useMay()("update", "power");
  const submission = useSubmission(onChange);
  const [protecting, setProtecting] = useState<NodePower | null>(null);

  const nameCell = ({ id, name }: NodePower) => {
    const label = <NodeName id={id} name={name} />;
    if (onSelect === undefined) return label;
    const toggle = (isOn: boolean) =>
      onSelect(new Set(isOn ? [...selected, id] : [...selected].filter((each) => each !== id)));
    return (
      <Checkbox value={selected.has(id)} onChange={toggle}>
        {label}
      </Checkbox>
    );
  };
  const protectionButton = (node: NodePower) => {
    const unprotect = () => void submission.run(() => client.call(unprotectNode, { node: node.id }));
    return node.protection === null ? (
      <Button text="Protect…" of={node.name} onClick={() => setProtecting(node)} />
    ) : (
      <Button text="Unprotect" of={node.name} disabled={submission.busy} onClick={unprotect} />
    );
  };

  return (
    <>
      <SubmissionError of={submission} />
      <ListTable
        label="Power state of the nodes"
        rows={nodes}
        keyOf={({ id }) => id}
        columns={[
          { label: "Node", cell: nameCell },
          { label: "State", cell: ({ state }) => <PowerBadge state={state} /> },
          { label: "Cluster", cell: ({ cluster }) => cluster ?? "none" },
          {
            label: "Protected",
            cell: ({ protection }) => (protection === null ? "no" : protection.reason || "yes"),
          },
        ]}
        actions={mayProtect ? protectionButton : undefined}
      />
      {protecting !== null && (
        <ProtectDialog node={protecting} onDone={onChange} onClose={() => setProtecting(null)} />
      )}
    </>
  );
}

function PowerBadge({ state }: { readonly state: PowerState }) {
  return (
    <span class={`badge badge-${badgeLooks[state]}`}>
      <Icon name={badgeLooks[state]} />
      {powerStateLabels[state]}
    </span>
  );
}

function ProtectDialog({ node, ...callbacks }: DialogCallbacks & { readonly node: NodePower }) {
  const client = useClient();
  const name = useNodeName(node);
  const create = useCreatingSave(`A protection of ${name}`);
  const [reason, setReason] = useState("");
  return (
    <FormDialog
      title={`Protect ${name}`}
      action="Protect"
      busyText="Protecting…"
      onSubmit={() =>
        create(node.id, (options) => client.call(protectNode, { node: node.id, reason }, options))
      }
      {...callbacks}
    >
      <p>Restarts and shutdowns from this page will skip it. You can still restart it from its own page.</p>
      <Field
        label="Reason"
        name="reason"
        hint="Optional. Shown in every plan that skips it"
        value={reason}
        onInput={setReason}
        autoFocus
      />
    </FormDialog>
  );
}
