import type { UnitView } from "@pi-controller/deployments/contract";
import { clusterPath } from "../clusters/paths.ts";
import { ListTable } from "../components/list-table.tsx";
import { List, Panel } from "../components/panel.tsx";
import { Reason } from "../workloads/pod-table.tsx";
import { DeploymentBadge } from "./parts.tsx";
import { readyText } from "./texts.ts";

/** A deployment's state in each of its clusters. */
export function UnitsPanel({ units }: { readonly units: readonly UnitView[] }) {
  return (
    <Panel title="Clusters">
      <ListTable
        label="State in each cluster"
        rows={units}
        keyOf={({ cluster }) => cluster}
        empty={<p>It runs in no cluster.</p>}
        columns={[
          { label: "Cluster", cell: ({ cluster }) => <a href={clusterPath(cluster)}>{cluster}</a> },
          {
            label: "State",
            cell: ({ message, reason, state }) => (
              <>
                <DeploymentBadge state={state} />
                {state !== "Available" && <Reason text={message || reason} />}
              </>
            ),
          },
          { label: "Revision", cell: ({ revision }) => revision ?? "none yet" },
          {
            label: "Replicas ready",
            cell: ({ functions, state, store }) => (
              <List
                look="plain"
                items={[...functions, ...(store === null ? [] : [{ ...store, name: "object store" }])].map(
                  (part) => `${part.name}: ${readyText([part], [{ state }])}`,
                )}
              />
            ),
          },
        ]}
      />
    </Panel>
  );
}
