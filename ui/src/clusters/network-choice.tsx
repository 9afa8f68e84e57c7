import type { PlannedNode } from "@pi-controller/clusters/contract";
import { useRef } from "preact/hooks";
import { Select, SelectField } from "../forms/fields.tsx";

type Network = NonNullable<PlannedNode["networks"]>[number];

interface ChoiceProperties {
  /** Undefined while the plan is loading. */
  readonly nodes: readonly PlannedNode[] | undefined;
  /** The name of an interface; empty for that of the default route. */
  readonly value: string;
  readonly onChange: (name: string) => void;
}

/** Chooses a new cluster's network among the interfaces of its nodes. */
export function NetworkChoice({ nodes, onChange, value }: ChoiceProperties) {
  // Kept between plans, so that the list does not empty while the user is in it.
  const labels = useRef(new Map<string, string>()).current;
  for (const network of (nodes ?? []).flatMap(({ networks = [] }) => networks))
    labels.set(network.interface, nameOf(network));
  return (
    <SelectField
      label="Network between the nodes"
      value={value}
      onChange={onChange}
      choices={[["", "That of each node’s default route"], ...labels]}
    />
  );
}

interface NodeProperties {
  readonly node: PlannedNode;
  readonly onInterface: ((node: string, name: string) => void) | undefined;
}

/** The network that a node will use, with a choice if it has another. */
export function NodeNetwork({ node: { name, networks = [], node }, onInterface }: NodeProperties) {
  const used = networks.find(({ isUsed }) => isUsed);
  const choices = networks.map((network) => [network.interface, nameOf(network)] as const);
  return (
    <div class="plan-role">
      {onInterface === undefined || networks.every(({ isUsed }) => isUsed) ? (
        used && nameOf(used)
      ) : (
        <Select
          aria-label={`Network of ${name}`}
          value={used?.interface ?? ""}
          choices={used === undefined ? [["", "Choose…"], ...choices] : choices}
          onChange={(chosen) => onInterface(node, chosen)}
        />
      )}
      <small>{used?.address ?? "No address"}</small>
    </div>
  );
}

function nameOf(network: Network): string {
  return network.isWireless ? `${network.interface} (Wi-Fi)` : network.interface;
}
