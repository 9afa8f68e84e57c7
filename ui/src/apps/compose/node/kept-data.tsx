import { type AppNode, discardAppData, restoreApp } from "@pi-controller/apps/contract";
import { useState } from "preact/hooks";
import { Button } from "../../../components/button.tsx";
import { ListTable } from "../../../components/list-table.tsx";
import { Ago } from "../../../components/time.tsx";
import { useClient, useMay } from "../../../context.ts";
import { formatBytes } from "../../../format/quantity.ts";
import { formatMoment } from "../../../format/time.ts";
import { FormDialog } from "../../../forms/form.tsx";
import { navigate } from "../../../route/location.ts";
import { useNameOf } from "../../../session/session-context.ts";
import { HostDataChoice, NameConfirmation } from "../confirmations.tsx";
import { WAITS_FOR_DOCKER } from "../parts.tsx";
import { composeAppPath } from "../paths.ts";
import { keptReasons } from "../texts.ts";

type Kept = AppNode["keptData"][number];

interface Properties {
  readonly report: AppNode;
  readonly onChange: () => void;
}

/** The data that a node has set aside. */
export function KeptData({ report: { keptData, node }, onChange }: Properties) {
  const may = useMay();
  const [restoring, setRestoring] = useState<Kept | null>(null);
  const [discarding, setDiscarding] = useState<Kept | null>(null);
  return (
    <div class="rows">
      <h3>Kept data</h3>
      <p class="muted">No app uses this data now. It takes up disk space until it is discarded.</p>
      <ListTable
        label="Kept data"
        rows={keptData}
        keyOf={({ id }) => id}
        columns={[
          { label: "App", cell: ({ app }) => <b>{app}</b> },
          { label: "Reason", cell: ({ reason }) => keptReasons[reason] },
          { label: "Kept", cell: ({ at }) => <Ago timestamp={at} /> },
          { label: "Size", cell: ({ bytes }) => (bytes === null ? "Unknown" : formatBytes(bytes)) },
        ]}
        actions={(kept) => (
          <>
            {may("create", "apps") && (
              <Button text="Restore" of={titleOf(kept)} onClick={() => setRestoring(kept)} />
            )}
            {may("delete", "apps") && (
              <Button text="Discard" of={titleOf(kept)} look="danger" onClick={() => setDiscarding(kept)} />
            )}
          </>
        )}
      />
      {restoring !== null && (
        <RestoreKeptDialog node={node} kept={restoring} onClose={() => setRestoring(null)} />
      )}
      {discarding !== null && (
        <DiscardDialog node={node} kept={discarding} onDone={onChange} onClose={() => setDiscarding(null)} />
      )}
    </div>
  );
}

const titleOf = ({ app, at }: Kept): string => `the data of ${app} from ${formatMoment(at)}`;

interface DialogProperties {
  readonly node: string;
  readonly kept: Kept;
  readonly onClose: () => void;
}

function RestoreKeptDialog({ node, kept, onClose }: DialogProperties) {
  const client = useClient();
  const [withoutHostData, setWithoutHostData] = useState(false);
  return (
    <FormDialog
      title={`Restore ${kept.app}?`}
      action="Restore"
      busyText="Starting…"
      danger
      onSubmit={() =>
        client.call(restoreApp, { name: kept.app, node, kept: kept.id, withoutHostData }, WAITS_FOR_DOCKER)
      }
      onDone={() => navigate(composeAppPath(kept.app))}
      onClose={onClose}
    >
      <p>
        It will run on {useNameOf()(node)} with {titleOf(kept)}. Any data that it uses now is set aside, not
        deleted.
      </p>
      <HostDataChoice value={withoutHostData} onChange={setWithoutHostData} />
    </FormDialog>
  );
}

function DiscardDialog({ node, kept, ...dialog }: DialogProperties & { readonly onDone: () => void }) {
  const client = useClient();
  const [typed, setTyped] = useState("");
  return (
    <FormDialog
      {...dialog}
      title={`Discard data of ${kept.app}?`}
      action="Discard data"
      busyText="Discarding…"
      danger
      disabled={typed.trim() !== kept.app}
      onSubmit={() => client.call(discardAppData, { node, id: kept.id }, WAITS_FOR_DOCKER)}
    >
      <p>
        This permanently deletes {titleOf(kept)}
        {kept.bytes !== null && ` (${formatBytes(kept.bytes)})`}.
        {kept.reason === "update" && " An undo of that update can then no longer bring it back."}
      </p>
      <NameConfirmation name={kept.app} value={typed} onInput={setTyped} />
    </FormDialog>
  );
}
