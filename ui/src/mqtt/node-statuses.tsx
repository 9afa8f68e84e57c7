import type { MqttNodeStatus } from "@pi-controller/mqtt/contract";
import { Icon } from "../components/icon.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Section } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";

const looks = {
  connected: "alive",
  connecting: "suspect",
  failed: "dead",
  off: "left",
  unknown: "unknown",
} as const;

export function NodeStatuses({ nodes }: { readonly nodes: readonly MqttNodeStatus[] }) {
  return (
    <Section title="Nodes" lead="Each node has its own connection, and keeps trying if that fails.">
      <ListTable
        label="Connections of the nodes"
        keepsWords
        rows={nodes}
        keyOf={({ node }) => node}
        columns={[
          { label: "Node", cell: ({ name }) => <b>{name}</b> },
          {
            label: "Status",
            cell: ({ state }) => (
              <span class={`badge badge-${looks[state]}`}>
                <Icon name={looks[state]} />
                {state}
              </span>
            ),
          },
          { label: "Devices", cell: ({ devices, state }) => (state === "connected" ? devices : "–") },
          { label: "Details", cell: (status) => <Details status={status} /> },
        ]}
      />
    </Section>
  );
}

function Details({ status: { lastRefusal, problem } }: { readonly status: MqttNodeStatus }) {
  if (problem !== null) return <span>{problem}</span>;
  if (lastRefusal === null) return <span class="muted">No problems</span>;
  return (
    <span>
      Refused a command for {lastRefusal.device} <Ago timestamp={lastRefusal.at} />: {lastRefusal.reason}
    </span>
  );
}
