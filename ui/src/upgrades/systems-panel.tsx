import type { OperationView } from "@pi-controller/operations/contract";
import {
  listSystems,
  type NodeSystemView,
  planSystemUpgrade,
  startSystemUpgrade,
} from "@pi-controller/upgrades/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { NodeName } from "../components/node-name.tsx";
import { Panel } from "../components/panel.tsx";
import { useMay } from "../context.ts";
import { Field, SelectField } from "../forms/fields.tsx";
import { CONFIRMED } from "../forms/form.tsx";
import { nodePath } from "../nodes/paths.ts";
import { useChangeKey } from "../operations/use-operation.ts";
import { useLoaded, useSession } from "../session/session-context.ts";
import { SIMULATED_NOTE } from "./package-versions.ts";
import { PlannedUpgradeDialog, type UpgradeCallbacks } from "./upgrade-dialog.tsx";

interface Properties {
  /** The latest upgrade of either kind. Only one can run at a time. */
  readonly latest: OperationView | null;
  readonly onStarted: (operation: OperationView) => void;
}

/** Shows and upgrades each node's operating system and kernel. */
export function SystemsPanel({ latest, onStarted }: Properties) {
  const changeKey = useChangeKey();
  const loaded = useLoaded(
    (client, call) => client.call(listSystems, {}, call),
    [changeKey, latest?.endedAt],
  );
  const { lost } = useSession();
  const may = useMay();
  const [isOpen, setOpen] = useState(false);
  const isRunning = latest !== null && latest.endedAt === null;
  return (
    <Panel title="Operating systems" label="Systems">
      <LoadedContent loaded={loaded}>
        {({ items }) => {
          const able = items.filter(({ obstacle }) => obstacle === null);
          return (
            <>
              <ListTable
                label="Node operating systems"
                rows={items}
                keyOf={({ id }) => id}
                columns={[
                  {
                    label: "Node",
                    cell: ({ id, name }) => (
                      <a href={nodePath(id)}>
                        <NodeName id={id} name={name} />
                      </a>
                    ),
                  },
                  { label: "System", cell: ({ operatingSystem }) => operatingSystem ?? "unknown" },
                  { label: "Kernel", cell: ({ kernel }) => kernel ?? "unknown" },
                  {
                    label: "Note",
                    cell: (node) => {
                      const note = noteOn(node);
                      return note !== null && <small>{note}</small>;
                    },
                  },
                ]}
              />
              {able.length > 0 && may("create", "upgrades") && (
                <div class="toolbar">
                  <Button
                    text="Upgrade systems…"
                    disabled={isRunning || lost.value}
                    onClick={() => setOpen(true)}
                  />
                </div>
              )}
              {isOpen && (
                <SystemUpgradeDialog nodes={able} onStarted={onStarted} onClose={() => setOpen(false)} />
              )}
            </>
          );
        }}
      </LoadedContent>
    </Panel>
  );
}

function noteOn({ heldPackages, isAlive, obstacle, simulated }: NodeSystemView): string | null {
  if (obstacle !== null) return obstacle;
  if (simulated) return SIMULATED_NOTE;
  if (!isAlive) return "Down";
  return heldPackages.length === 0 ? null : `On hold, and not upgraded: ${heldPackages.join(", ")}`;
}

const ALL = "";

function SystemUpgradeDialog({
  nodes,
  ...dialog
}: UpgradeCallbacks & { readonly nodes: readonly NodeSystemView[] }) {
  const [node, setNode] = useState(ALL);
  const [release, setRelease] = useState("");
  const only = node === ALL ? {} : { node };
  const wanted = release.trim() === "" ? only : { ...only, release: release.trim().toLowerCase() };
  return (
    <PlannedUpgradeDialog
      title="Upgrade Debian and the kernel"
      chosen={node}
      plan={(client, call) => client.call(planSystemUpgrade, only, call)}
      start={(client, password) => client.call(startSystemUpgrade, { ...wanted, password }, CONFIRMED)}
      {...dialog}
    >
      <p>
        Each node installs the new system next to the running one, then restarts into it. If any node fails to
        come back, all nodes roll back to their current system.
      </p>
      <SelectField
        label="Nodes"
        value={node}
        onChange={setNode}
        choices={[[ALL, "All upgradable nodes"], ...nodes.map(({ id, name }) => [id, name] as const)]}
      />
      <Field
        label="Debian release"
        name="release"
        hint="Such as trixie. Leave it empty to update the packages of the current release."
        value={release}
        onInput={setRelease}
      />
    </PlannedUpgradeDialog>
  );
}
