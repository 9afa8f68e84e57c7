import {
  dismissRekeying,
  finishRekeying,
  getRekeying,
  type RekeyStatus,
} from "@pi-controller/backups/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { List, Panel } from "../components/panel.tsx";
import { useClient } from "../context.ts";
import { FormDialog, PasswordDialog } from "../forms/form.tsx";
import { useSession } from "../session/session-context.ts";
import { usePolled } from "../session/use-polled.ts";
import { REKEYING_CALL } from "./rekey-plan-form.tsx";

const nodeStates: Record<RekeyStatus["nodes"][number]["state"], string> = {
  waiting: "Has not moved yet. It follows by itself once it is on.",
  moving:
    "Has joined, and is restoring its devices. If this lasts, clear its emergency stop, or choose Replace on the Backups page.",
  moved: "Has moved.",
  "left-out": "Was left out. Replace or forget it on the Backups page, unless you already have.",
};

/** What is left to do in the new mesh. */
export function RekeyProgress({ onDismissed }: { readonly onDismissed: () => void }) {
  const client = useClient();
  const { refreshes } = useSession();
  const loaded = usePolled((peer, call) => peer.call(getRekeying, {}, call), String(refreshes.value));
  const [open, setOpen] = useState<"finish" | "dismiss" | null>(null);
  const close = () => setOpen(null);
  return (
    <LoadedContent loaded={loaded}>
      {({ nodes, remaining, tasks }) => (
        <>
          <Panel title="Nodes" manual="guides/replace-keys#a-node-that-does-not-follow">
            <ListTable
              label="Nodes"
              rows={nodes}
              keyOf={({ name }) => name}
              columns={[
                { label: "Name", cell: ({ name }) => <b>{name}</b> },
                { label: "State", cell: ({ state }) => nodeStates[state] },
              ]}
            />
          </Panel>
          <Panel title="Rules, jobs and settings">
            <ListTable
              label="Not restored yet"
              rows={remaining}
              keyOf={({ id }) => id}
              empty={<p>Everything is restored.</p>}
              columns={[
                { label: "Name", cell: ({ name }) => <b>{name}</b> },
                { label: "Kind", cell: ({ kind }) => kind },
                { label: "State", cell: ({ problem }) => problem ?? "Waits for your confirmation" },
              ]}
            />
            {remaining.length > 0 && (
              <Button text="Restore these" look="primary" onClick={() => setOpen("finish")} />
            )}
          </Panel>
          <Panel title="Left for you to do" manual="guides/replace-keys#finish">
            <div class="stack">
              <p>Items stay on this list when they are done.</p>
              <List look="bullets" items={tasks} />
              <div>
                <Button text="Dismiss this list" onClick={() => setOpen("dismiss")} />
              </div>
            </div>
          </Panel>
          {open === "finish" && (
            <PasswordDialog
              autoFocus
              title="Restore rules, jobs and settings"
              action="Restore"
              busyText="Restoring…"
              onSubmit={(password) => client.call(finishRekeying, { password }, REKEYING_CALL)}
              onDone={loaded.reload}
              onClose={close}
            >
              <p>
                They are signed in your name, and take effect at once. Repeat this when a late node has moved.
              </p>
            </PasswordDialog>
          )}
          {open === "dismiss" && (
            <FormDialog
              title="Dismiss this list?"
              action="Dismiss"
              busyText="Dismissing…"
              danger={remaining.length > 0}
              onSubmit={() => client.call(dismissRekeying, {})}
              onDone={onDismissed}
              onClose={close}
            >
              <p>Anything that is not restored yet then exists only in the new mesh’s first backup.</p>
            </FormDialog>
          )}
        </>
      )}
    </LoadedContent>
  );
}
