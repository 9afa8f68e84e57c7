import { restartWarningOf } from "@pi-controller/devices/boot";
import { listDevices } from "@pi-controller/devices/contract";
import {
  type NodeProtection,
  protectNode,
  restartNode,
  showProtection,
} from "@pi-controller/machine/contract";
import type { NodeView } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { useClient, useMay } from "../context.ts";
import { BootWarning } from "../devices/wiring/boot-warning.tsx";
import { shownName } from "../format/names.ts";
import { CONFIRMED_AT_OTHER_NODE, PasswordDialog } from "../forms/form.tsx";
import { useLoaded, useSession } from "../session/session-context.ts";
import { BlinkButton } from "./blink-button.tsx";
import { useRecordRestart, useRestart } from "./restarts.tsx";

/** Makes a node's system partition read-only, restarts it, and blinks its LED. */
export function MachinePanel({ node }: { readonly node: NodeView }) {
  const { id } = node;
  const session = useSession();
  const client = useClient();
  const restart = useRestart(node);
  const recordRestart = useRecordRestart();
  const mayChange = useMay()("update", "machines", id);
  // The setting takes effect at the next boot, so reload it then.
  const { value, replace } = useLoaded(
    (peer, call) => peer.call(showProtection, { id }, call),
    [id, node.membership.bootEpoch, restart === null],
  );
  const [open, setOpen] = useState<"read-only" | "restart" | null>(null);
  if (value === null || !(value.available || mayChange)) return null;
  const close = () => setOpen(null);
  const isWanted = value.afterRestart;
  const isDisabled = session.lost.value || value.obstacle !== undefined || restart?.underWay === true;
  return (
    <section class="panel" aria-label="Machine">
      <div class="panel-title">
        <h2>Machine</h2>
        {mayChange && value.available && (
          <Button
            text={isWanted ? "Make writable" : "Make read-only"}
            disabled={isDisabled}
            onClick={() => setOpen("read-only")}
          />
        )}
        {mayChange && <Button text="Restart" disabled={isDisabled} onClick={() => setOpen("restart")} />}
      </div>
      {restart !== null && (
        <p class={restart.underWay ? undefined : "warning"} role="status">
          {restart.text}
        </p>
      )}
      {value.available && <ProtectionStatus protection={value} />}
      {mayChange && value.obstacle !== undefined && <p>{value.obstacle}</p>}
      {mayChange && <BlinkButton key={id} id={id} disabled={isDisabled} />}
      {open === "read-only" && (
        <PasswordDialog
          title={
            isWanted
              ? `Make the system partition of ${shownName(node)} writable?`
              : `Make the system partition of ${shownName(node)} read-only?`
          }
          action={isWanted ? "Make writable" : "Make read-only"}
          busyText="Working…"
          autoFocus
          onSubmit={(password) =>
            client.call(protectNode, { id, protected: !isWanted, password }, CONFIRMED_AT_OTHER_NODE)
          }
          onDone={replace}
          onClose={close}
        >
          {isWanted ? (
            <p>After the next restart, the system partition is writable again. No data is moved.</p>
          ) : (
            <p>
              After the next restart, the system partition is read-only, so that power cuts cannot damage it.
              That restart creates a data partition and takes several minutes: <b>leave the power on</b> until
              the node is back.
            </p>
          )}
        </PasswordDialog>
      )}
      {open === "restart" && (
        <PasswordDialog
          title={`Restart ${shownName(node)}?`}
          action="Restart"
          busyText="Working…"
          autoFocus
          onSubmit={(password) => client.call(restartNode, { id, password }, CONFIRMED_AT_OTHER_NODE)}
          onDone={() => recordRestart(node)}
          onClose={close}
        >
          <p>
            All programs on this machine stop, and <b>its pins become inputs</b>. Connected devices are not
            controlled until the node is back, and a pin’s pull resistor can switch a relay on meanwhile.
          </p>
          <PulledOnDevices node={node} />
          {node.self && <p>This page is served by {shownName(node)}. It reconnects automatically.</p>}
        </PasswordDialog>
      )}
    </section>
  );
}

/** Names the devices that a boot can switch on. A power plan would not do, because it skips a protected node. */
function PulledOnDevices({ node: { id } }: { readonly node: NodeView }) {
  const { value } = useLoaded((peer, call) => peer.call(listDevices, { node: id }, call), [id]);
  return <BootWarning text={restartWarningOf(value?.items ?? [])} />;
}

function ProtectionStatus({ protection }: { readonly protection: NodeProtection }) {
  const { afterRestart, problem } = protection;
  if (problem !== null && afterRestart) {
    return <p class="warning">The system partition could not be made read-only: {problem}.</p>;
  }
  return (
    <p>
      {protection.protected
        ? "Power cuts cannot damage the system partition: it is read-only."
        : "Power cuts can damage the system partition."}
      {protection.protected !== afterRestart && (
        <b> {afterRestart ? "It will be read-only" : "It will be writable"} after the next restart.</b>
      )}
    </p>
  );
}
