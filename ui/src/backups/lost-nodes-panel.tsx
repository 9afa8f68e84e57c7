import {
  forgetLostNode,
  type LostNode,
  type ReplacementResult,
  replaceLostNode,
} from "@pi-controller/backups/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { List, Panel } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { formatMoment } from "../format/time.ts";
import { SelectField } from "../forms/fields.tsx";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useNodes } from "../session/session-context.ts";
import type { BackupsProperties } from "./panel-parts.tsx";

/** After a restore, lists the nodes that have not been replaced yet. */
export function LostNodesPanel({ list, onChange }: BackupsProperties) {
  const may = useMay();
  const [open, setOpen] = useState<{ readonly node: LostNode; readonly action: "replace" | "forget" } | null>(
    null,
  );
  const { lostNodes, restoredFrom } = list;
  if (restoredFrom === null || lostNodes.length === 0) return null;
  const close = () => setOpen(null);
  return (
    <Panel title="Nodes to replace">
      <p>
        These nodes belonged to the mesh as of {formatMoment(restoredFrom.madeAt)}, before it was restored or
        its keys were replaced. Add your other Raspberry Pis as new nodes. Then choose the machine that
        replaces each node, including this one: it gets the node’s name, devices, rules and settings.
      </p>
      <ListTable
        label="Nodes to replace"
        rows={lostNodes}
        keyOf={({ id }) => id}
        columns={[
          { label: "Name", cell: ({ displayName, name }) => <b>{displayName ?? name}</b> },
          { label: "Model", cell: ({ model }) => model ?? "unknown" },
          { label: "Devices", cell: ({ devices }) => devices },
          { label: "Reservations", cell: ({ reservations }) => reservations },
        ]}
        actions={(node) => (
          <>
            {may("update", "backups") && (
              <Button text="Replace" onClick={() => setOpen({ node, action: "replace" })} />
            )}
            {may("delete", "backups") && (
              <Button text="Forget" onClick={() => setOpen({ node, action: "forget" })} />
            )}
          </>
        )}
      />
      {open?.action === "replace" && <ReplaceDialog node={open.node} onDone={onChange} onClose={close} />}
      {open?.action === "forget" && <ForgetDialog node={open.node} onDone={onChange} onClose={close} />}
    </Panel>
  );
}

interface DialogProperties extends DialogCallbacks {
  readonly node: LostNode;
}

function ReplaceDialog({ node, onDone, onClose }: DialogProperties) {
  const client = useClient();
  const machines = useNodes().filter(
    ({ kind, membership }) => kind === "peer" && membership.state === "alive",
  );
  const [machine, setMachine] = useState("");
  const [result, setResult] = useState<ReplacementResult | null>(null);
  const name = node.displayName ?? node.name;
  return (
    <FormDialog
      title={`Replace ${name}`}
      manual="recipes/replace-a-card"
      action={result === null ? "Replace" : "Try again"}
      busyText="Replacing…"
      cancel={result === null ? "Cancel" : "Close"}
      disabled={machine === ""}
      onSubmit={async () => {
        const answer = await client.call(
          replaceLostNode,
          { lostNode: node.name, node: machine },
          { timeoutMs: 60_000 },
        );
        onDone();
        if (answer.problems.length === 0) onClose();
        else setResult(answer);
      }}
      onClose={onClose}
    >
      <SelectField
        label="Replacement machine"
        value={machine}
        onChange={setMachine}
        choices={[
          ["", "Choose a machine"],
          ...machines.map((each) => [each.id, each.displayName ?? each.name] as const),
        ]}
        name="node"
      />
      <p>
        The machine is renamed to {name}. Its outputs are set to their initial values immediately, so make
        sure that it is wired like {name}.
      </p>
      {result !== null && (
        <div class="warning" role="status">
          <p>
            <b>Some reservations could not be restored:</b>
          </p>
          <List items={result.problems} />
        </div>
      )}
    </FormDialog>
  );
}

function ForgetDialog({ node, ...dialog }: DialogProperties) {
  const client = useClient();
  const name = node.displayName ?? node.name;
  return (
    <FormDialog
      title={`Forget ${name}?`}
      action="Forget node"
      busyText="Deleting…"
      danger
      onSubmit={() => client.call(forgetLostNode, { lostNode: node.name })}
      {...dialog}
    >
      <p>
        Its name, labels, {node.devices} devices and {node.reservations} reservations will then exist only in
        the backup. Jobs that wait for its files start without them.
      </p>
    </FormDialog>
  );
}
