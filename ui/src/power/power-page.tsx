import { listPower, type NodePower, POWER_SUBJECT, type PowerAction } from "@pi-controller/power/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { Section } from "../components/panel.tsx";
import { useMay } from "../context.ts";
import { LatestOperation } from "../operations/operation-panel.tsx";
import { useLatestOperation } from "../operations/use-operation.ts";
import { useChanges, useLoaded, useSession } from "../session/session-context.ts";
import { PowerDialog } from "./power-dialog.tsx";
import { PowerTable } from "./power-table.tsx";
import { ProtectionsSection } from "./protections-section.tsx";

/** Lists the nodes with their power state, and restarts or shuts down those that the user selects. */
export function PowerPage() {
  const may = useMay();
  const { lost } = useSession();
  const latest = useLatestOperation(POWER_SUBJECT);
  const changes = useChanges(({ type }) => type.startsWith("power.") || type.startsWith("cluster.node."), 1);
  const loaded = useLoaded(
    (client, call) => client.call(listPower, {}, call),
    [changes, latest.value?.progress],
  );
  const [selected, setSelected] = useState<ReadonlySet<NodePower["id"]>>(new Set());
  const [action, setAction] = useState<PowerAction | null>(null);
  const mayStart = may("create", "power");
  const disabled = lost.value || latest.value?.endedAt === null;
  const target = selected.size === 0 ? "" : ` ${selected.size} selected`;
  return (
    <>
      <div class="title">
        <h1>Power</h1>
        <PageHelp />
        {mayStart && (
          <div class="title-actions">
            <Button
              text={`Restart${target}…`}
              look="primary"
              disabled={disabled}
              onClick={() => setAction("restart")}
            />
            <Button
              text={`Shut down${target}…`}
              look="danger"
              disabled={disabled}
              onClick={() => setAction("shutdown")}
            />
          </div>
        )}
      </div>
      <LatestOperation latest={latest} />
      <Section title="Nodes" lead="Restart or shut down the selected nodes, those with a label, or all.">
        <LoadedContent loaded={loaded}>
          {({ items }) => (
            <PowerTable nodes={items} selected={selected} onSelect={mayStart ? setSelected : undefined} />
          )}
        </LoadedContent>
      </Section>
      {loaded.value !== null && <ProtectionsSection nodes={loaded.value.items} onChange={loaded.reload} />}
      {action !== null && (
        <PowerDialog
          action={action}
          selected={[...selected]}
          onStarted={(operation) => {
            latest.replace(operation);
            setSelected(new Set());
          }}
          onClose={() => setAction(null)}
        />
      )}
    </>
  );
}
