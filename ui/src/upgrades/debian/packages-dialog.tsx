import { getDebianUpdates, type NodeUpdatesView } from "@pi-controller/upgrades/contract";
import { Button } from "../../components/button.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { ListTable } from "../../components/list-table.tsx";
import { LoadedContent } from "../../components/loaded-content.tsx";
import { useNodeName } from "../../components/node-name.tsx";
import { useLoaded } from "../../session/session-context.ts";

interface Properties {
  readonly node: NodeUpdatesView;
  readonly onClose: () => void;
}

/** The packages behind one node's numbers. */
export function PackagesDialog({ node, onClose }: Properties) {
  const name = useNodeName(node);
  const loaded = useLoaded(
    (client, call) => client.call(getDebianUpdates, { node: node.id }, call),
    [node.id],
  );
  return (
    <Dialog title={`Updates for ${name}`} wide onClose={onClose}>
      <LoadedContent loaded={loaded}>
        {({ keptBack, pending, restartReasons, unfinished }) => (
          <div class="stack">
            {restartReasons.length > 0 && <p>It needs a restart. {restartReasons.join(". ")}.</p>}
            {unfinished.length > 0 && <p>Not fully installed: {unfinished.join(", ")}.</p>}
            {keptBack.length > 0 && (
              <p>
                Kept back, because of a hold or because another package would be removed:{" "}
                {keptBack.join(", ")}.
              </p>
            )}
            <ListTable
              label="Packages to update"
              rows={pending}
              keyOf={({ name }) => name}
              empty="No updates were pending at the last check."
              columns={[
                { label: "Package", cell: ({ name }) => name },
                { label: "Installed", cell: ({ from }) => from ?? "no" },
                { label: "New", cell: ({ to }) => to },
                { label: "Security", cell: ({ isSecurity }) => isSecurity && <b>yes</b> },
              ]}
            />
          </div>
        )}
      </LoadedContent>
      <div class="actions">
        <Button text="Close" onClick={onClose} />
      </div>
    </Dialog>
  );
}
