import { listRevisions, type UnitView, undoDeployment } from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { List, Panel } from "../components/panel.tsx";
import { Ago } from "../components/time.tsx";
import { useClient, useMay } from "../context.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useLoaded } from "../session/session-context.ts";
import { PLANNING, PlanView } from "./plan-view.tsx";

interface Properties {
  readonly id: string;
  /** The number of the latest revision. */
  readonly latest: number;
  readonly units: readonly UnitView[];
  readonly onChange: () => void;
}

export function RevisionsPanel({ id, latest, onChange, units }: Properties) {
  const mayUndo = useMay()("create", "deployments");
  const loaded = useLoaded(
    async (client, call) => (await client.call(listRevisions, { id }, call)).items,
    [id, latest],
  );
  const [restoring, setRestoring] = useState<number | null>(null);
  const clustersAt = (number: number) =>
    units.filter(({ revision }) => revision === number).map(({ cluster }) => cluster);
  return (
    <Panel title="Revisions">
      <LoadedTable
        label="Revisions"
        loaded={loaded}
        keyOf={({ number }) => String(number)}
        columns={[
          {
            label: "Revision",
            cell: ({ number, restores }) => (restores === null ? number : `${number} (restores ${restores})`),
          },
          { label: "Images", cell: ({ images }) => <List look="plain" items={images} /> },
          {
            label: "Runs in",
            cell: ({ number }) => clustersAt(number).join(", ") || <span class="muted">no cluster</span>,
          },
          {
            label: "Applied",
            cell: ({ createdAt, createdBy }) => (
              <>
                <Ago timestamp={createdAt} /> by {createdBy}
              </>
            ),
          },
        ]}
        actions={({ number }) =>
          mayUndo &&
          number !== latest && (
            <Button text="Go back" of={`to revision ${number}`} onClick={() => setRestoring(number)} />
          )
        }
      />
      {restoring !== null && (
        <UndoDialog id={id} revision={restoring} onDone={onChange} onClose={() => setRestoring(null)} />
      )}
    </Panel>
  );
}

function UndoDialog({
  id,
  revision,
  ...dialog
}: DialogCallbacks & { readonly id: string; readonly revision: number }) {
  const client = useClient();
  const dryRun = useLoaded((peer, call) =>
    peer.call(undoDeployment, { id, revision, dryRun: true }, { ...call, ...PLANNING }),
  );
  return (
    <FormDialog
      {...dialog}
      title={`Go back to revision ${revision}?`}
      action="Go back"
      busyText="Starting…"
      wide
      disabled={dryRun.value?.plan.obstacles.length !== 0}
      onSubmit={() => client.call(undoDeployment, { id, revision }, PLANNING)}
    >
      <p>It is planned again for today’s nodes, and rolled out as a new revision.</p>
      <LoadedContent loaded={dryRun}>{({ plan }) => <PlanView plan={plan} />}</LoadedContent>
    </FormDialog>
  );
}
