import { type NodePower, type PowerState, powerStateLabels } from "@pi-controller/power/contract";
import type { MembershipState } from "@pi-controller/schema";
import { Icon } from "../components/icon.tsx";
import { ListTable } from "../components/list-table.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Checkbox } from "../forms/fields.tsx";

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
}

export function PowerTable({ nodes, onSelect, selected }: Properties) {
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
  return (
    <ListTable
      label="Power state of the nodes"
      rows={nodes}
      keyOf={({ id }) => id}
      columns={[
        { label: "Node", cell: nameCell },
        { label: "State", cell: ({ state }) => <PowerBadge state={state} /> },
        { label: "Cluster", cell: ({ cluster }) => cluster ?? "none" },
        { label: "Protected", cell: ({ protection }) => (protection === null ? "no" : "yes") },
      ]}
    />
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
