import type { DeploymentView } from "@pi-controller/deployments/contract";
import { ListTable } from "../components/list-table.tsx";
import { Panel } from "../components/panel.tsx";

/** The volumes of a deployment's functions; nothing if it has none. */
export function VolumesPanel({ deployment: { functions, status } }: { readonly deployment: DeploymentView }) {
  const rows = functions.flatMap(({ key, volumes = [] }) => volumes.map((volume) => ({ ...volume, key })));
  if (rows.length === 0) return null;
  const nodes = new Set(
    status.units.flatMap((unit) => unit.functions.flatMap(({ volumeNode }) => volumeNode ?? [])),
  );
  return (
    <Panel title="Volumes" manual="reference/volumes-and-hosts">
      <ListTable
        label="Volumes"
        rows={rows}
        keyOf={({ key, name }) => `${key} ${name}`}
        columns={[
          { label: "Volume", cell: ({ name }) => name },
          { label: "Function", cell: ({ key }) => key },
          { label: "Path", cell: ({ path }) => path },
        ]}
      />
      <p class="muted">
        {nodes.size > 0 && `The files are on ${[...nodes].join(" and ")}. `}
        Volumes are not replicated.
      </p>
    </Panel>
  );
}
