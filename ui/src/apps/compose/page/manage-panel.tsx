import type { AppView } from "@pi-controller/apps/contract";
import { Button } from "../../../components/button.tsx";
import { Facts, Panel } from "../../../components/panel.tsx";
import { useMay } from "../../../context.ts";
import type { AppDialog } from "./dialogs.tsx";

interface Properties {
  readonly app: AppView;
  readonly onOpen: (dialog: AppDialog) => void;
}

/** An app's settings, and the buttons that are rarely needed. */
export function ManagePanel({
  app: { labels, name, nodes, operation, revision, state, web },
  onOpen,
}: Properties) {
  const may = useMay();
  const isDown = state === "unknown" && nodes.length === 1;
  const opens = (kind: AppDialog["kind"]) => ({
    // These two are all that can be done while the app's only node is down.
    disabled: operation !== null || (isDown && kind !== "restore" && kind !== "delete"),
    onClick: () => onOpen({ kind }),
  });
  return (
    <Panel title="Manage">
      <Facts
        facts={[
          ["Revision", revision],
          labels !== null && ["Node labels", labels],
          ["Web port", web === null ? "none" : `${web.port} of ${web.service}`],
        ]}
      />
      <div class="toolbar">
        {may("create", "apps") && (
          <>
            <Button text="Update images" {...opens("update")} />
            {revision > 1 && <Button text="Undo last change" {...opens("undo")} />}
            {nodes.length === 1 && <Button text="Move" {...opens("move")} />}
            <Button text="Restore" {...opens("restore")} />
          </>
        )}
        {may("delete", "apps", name) && (
          <Button text="Delete" icon="remove" look="danger" {...opens("delete")} />
        )}
      </div>
    </Panel>
  );
}
