import {
  headerInterfaces,
  type InterfaceState,
  setInterface,
  showInterfaces,
  unknownOverlayText,
} from "@pi-controller/machine/contract";
import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { ListTable } from "../components/list-table.tsx";
import { Panel } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { shownName } from "../format/names.ts";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../forms/form.tsx";
import { useLoaded, useSession } from "../session/session-context.ts";
import { useRestart } from "./restarts.tsx";

const labelOf = ({ name }: InterfaceState) => headerInterfaces[name].label;
const pinsOf = ({ name }: InterfaceState) =>
  headerInterfaces[name].pins.map((pin) => `GPIO${pin}`).join(", ");
const actionOf = ({ afterRestart }: InterfaceState) => (afterRestart ? "Turn off" : "Turn on");

function stateText({ active, afterRestart, forSensors }: InterfaceState): string {
  if (forSensors) return "on, for sensors";
  if (active === afterRestart) return active ? "on" : "off";
  return afterRestart ? "on after a restart" : "off after a restart";
}

/** Turns I2C, SPI, hardware PWM, 1-Wire and UART on and off. Shows nothing for a machine without a config.txt. */
export function InterfacesPanel({ node }: { readonly node: NodeView }) {
  const { id } = node;
  const { lost } = useSession();
  const client = useClient();
  const mayChange = useMay()("update", "machines", id);
  const { value, replace } = useLoaded(
    (peer, call) => peer.call(showInterfaces, { id }, call),
    [id, node.membership.bootEpoch, useRestart(node) === null],
  );
  const [chosen, setChosen] = useState<InterfaceState | null>(null);
  if (value === null || value.items.length === 0) return null;
  const toggle = (state: InterfaceState) => (
    <Button
      text={actionOf(state)}
      of={labelOf(state)}
      disabled={lost.value || value.obstacle !== undefined}
      onClick={() => setChosen(state)}
    />
  );
  return (
    <Panel title="Interfaces" manual="guides/interfaces">
      {value.simulated && <p class="muted">Simulated: these switches do not change the board’s buses.</p>}
      <ListTable
        label="GPIO header interfaces"
        columns={[
          { label: "Interface", cell: labelOf },
          { label: "State", cell: stateText },
          { label: "Default pins", cell: pinsOf },
        ]}
        rows={value.items}
        keyOf={({ name }) => name}
        actions={mayChange ? toggle : undefined}
      />
      {value.restartNeeded && (
        <p class="notice" role="status">
          Restart {shownName(node)} to apply the change.
        </p>
      )}
      {mayChange && value.obstacle !== undefined && <p>{value.obstacle}</p>}
      {chosen !== null && (
        <PasswordDialog
          title={`${actionOf(chosen)} ${labelOf(chosen)} on ${shownName(node)}?`}
          action={actionOf(chosen)}
          busyText="Working…"
          autoFocus
          onSubmit={(password) => {
            const change = { id, name: chosen.name, enabled: !chosen.afterRestart, password };
            return client.call(setInterface, change, CONFIRMED_AT_OTHER_NODE);
          }}
          onDone={replace}
          onClose={() => setChosen(null)}
        >
          <p>
            This edits <code>config.txt</code> and keeps a copy of it. After the next restart,{" "}
            {labelOf(chosen)} {chosen.afterRestart ? "no longer works" : `uses ${pinsOf(chosen)}`}.
          </p>
          {!chosen.afterRestart &&
            value.unknownOverlays?.map((source) => (
              <p key={source} class="notice">
                {unknownOverlayText(source)}
              </p>
            ))}
        </PasswordDialog>
      )}
    </Panel>
  );
}
