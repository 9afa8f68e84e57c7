import { deleteHistory, exportDeviceHistory, listHistory } from "@pi-controller/history/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Section } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import type { NodeProperties } from "../features/define-feature.ts";
import { FormDialog } from "../forms/form.tsx";
import { useLoaded } from "../session/session-context.ts";
import { CsvLink } from "./csv-link.tsx";

/** The node cuts this to what it keeps, which is more than the longest range. */
const ALL_TIME = new Date(0).toISOString();

/** The history that a node keeps of devices that it no longer has. Renders nothing if there is none. */
export function FormerDevicesPanel({ node: { id: node } }: NodeProperties) {
  const client = useClient();
  const may = useMay();
  const [deleting, setDeleting] = useState<string | null>(null);
  const { value, reload } = useLoaded((peer, call) => peer.call(listHistory, { node }, call), [node]);
  const former = value?.items.filter(({ isRecording }) => !isRecording) ?? [];
  if (former.length === 0) return null;
  return (
    <Section
      title="History of former devices"
      lead="These devices were deleted or moved. A new device with the same name on this node continues the history."
    >
      <ListTable
        label="History of former devices"
        rows={former}
        keyOf={({ name }) => name}
        columns={[
          { label: "Device", cell: ({ name }) => name },
          { label: "Channels", cell: ({ channels }) => channels.map(({ name }) => name).join(", ") },
        ]}
        actions={({ name }) => (
          <>
            <CsvLink download={exportDeviceHistory} input={{ name, node, since: ALL_TIME }} of={name} />
            {may("delete", "devices", name) && (
              <Button
                text="Delete"
                of={`the history of ${name}`}
                look="danger"
                onClick={() => setDeleting(name)}
              />
            )}
          </>
        )}
      />
      {deleting !== null && (
        <FormDialog
          title={`Delete the history of ${deleting}?`}
          action="Delete"
          busyText="Deleting…"
          danger
          onSubmit={() => client.call(deleteHistory, { node, name: deleting })}
          onClose={() => setDeleting(null)}
          onDone={() => {
            setDeleting(null);
            reload();
          }}
        >
          <p>This cannot be undone. Backups and files that you downloaded are not affected.</p>
        </FormDialog>
      )}
    </Section>
  );
}
