import { setBootLevels, showBootLevels } from "@pi-controller/machine/contract";
import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { Panel } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../forms/form.tsx";
import { useLoaded, useSession } from "../session/session-context.ts";

interface Properties {
  readonly node: Pick<NodeView, "id" | "name">;
  /** On a device's page, the panel appears only while the user could turn boot levels on. */
  readonly isOffer?: boolean;
}

/** Turns a node's boot levels on and off. Shows nothing for a node without outputs on its header. */
export function BootLevelsPanel({ isOffer = false, node: { id, name } }: Properties) {
  const { lost } = useSession();
  const client = useClient();
  const mayChange = useMay()("update", "machines", id);
  const { value, replace } = useLoaded(
    async (peer, call) => (isOffer && !mayChange ? null : peer.call(showBootLevels, { id }, call)),
    [id],
  );
  const [isAsking, setAsking] = useState(false);
  if (value === null) return null;
  const { enabled, items, obstacle, problem, simulated } = value;
  if (isOffer ? enabled || obstacle !== undefined : !enabled && items.length === 0) return null;
  const action = enabled ? "Remove boot levels" : "Set boot levels";
  return (
    <Panel title="Boot levels" manual="guides/boot#boot-levels">
      <p>
        {enabled
          ? `The firmware switches the outputs of ${name} off a few seconds after power-on.`
          : `Nothing drives the outputs of ${name} until it has booted. Its firmware can switch them off a few seconds after power-on.`}{" "}
        Boot levels do not apply while the Pi is shut down.
      </p>
      {simulated && <p class="muted">Simulated: this does not change the board’s pins.</p>}
      {!isOffer && items.length > 0 && (
        <ListTable
          label="Outputs at boot"
          columns={[
            { label: "Pin", cell: ({ gpio }) => `GPIO${gpio}` },
            { label: "Safe level", cell: ({ safeLevel }) => safeLevel ?? "no device" },
            { label: "At boot", cell: ({ bootLevel }) => bootLevel ?? "not driven" },
          ]}
          rows={items}
          keyOf={({ gpio }) => String(gpio)}
        />
      )}
      <Problem text={problem} />
      {mayChange && obstacle !== undefined && <p>{obstacle}</p>}
      {mayChange && (enabled || obstacle === undefined) && (
        <div>
          <Button text={action} disabled={lost.value} onClick={() => setAsking(true)} />
        </div>
      )}
      {isAsking && (
        <PasswordDialog
          title={`${action} on ${name}?`}
          action={action}
          busyText="Working…"
          autoFocus
          onSubmit={(password) =>
            client.call(setBootLevels, { id, enabled: !enabled, password }, CONFIRMED_AT_OTHER_NODE)
          }
          onDone={replace}
          onClose={() => setAsking(false)}
        >
          <p>
            This edits <code>config.txt</code>.{" "}
            {enabled
              ? "From the next boot on, the pins are left to their pull resistors until Pi-Controller starts."
              : "Its new lines follow this node’s devices as you add, change and delete them. Change or delete a device before you wire something else to its pin."}
          </p>
        </PasswordDialog>
      )}
    </Panel>
  );
}
