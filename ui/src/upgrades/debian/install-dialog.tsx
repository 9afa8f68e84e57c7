import {
  type NodeUpdatesView,
  planDebianUpdates,
  startDebianUpdates,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { Checkbox, SelectField } from "../../forms/fields.tsx";
import { CONFIRMED } from "../../forms/form.tsx";
import { BatchSizeField, batchSizeIn, MaxFailuresField, maxFailuresIn } from "../rollout-fields.tsx";
import { PlannedUpgradeDialog, type UpgradeCallbacks } from "../upgrade-dialog.tsx";

const ALL = "";

/** Shows the plan for installing Debian's updates now, and starts it. */
export function InstallDialog({
  nodes,
  ...dialog
}: UpgradeCallbacks & { readonly nodes: readonly NodeUpdatesView[] }) {
  const [node, setNode] = useState(ALL);
  const [restart, setRestart] = useState(false);
  const [batchSize, setBatchSize] = useState("1");
  const [maxFailures, setMaxFailures] = useState("0");
  const wanted = {
    restart,
    ...batchSizeIn(batchSize),
    ...maxFailuresIn(maxFailures),
    ...(node !== ALL && { nodes: [node] }),
  };
  return (
    <PlannedUpgradeDialog
      title="Install Debian’s updates"
      action="Install"
      chosen={JSON.stringify(wanted)}
      plan={(client, call) => client.call(planDebianUpdates, wanted, call)}
      start={(client, password) => client.call(startDebianUpdates, { ...wanted, password }, CONFIRMED)}
      {...dialog}
    >
      <SelectField
        label="Nodes"
        value={node}
        onChange={setNode}
        choices={[[ALL, "All nodes"], ...nodes.map(({ id, name }) => [id, name] as const)]}
      />
      <BatchSizeField value={batchSize} onChange={setBatchSize} />
      <MaxFailuresField value={maxFailures} onChange={setMaxFailures} />
      <Checkbox value={restart} onChange={setRestart}>
        Restart nodes that need it
      </Checkbox>
    </PlannedUpgradeDialog>
  );
}
