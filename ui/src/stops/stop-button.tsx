import type { NodeId } from "@pi-controller/schema";
import { useContext, useState } from "preact/hooks";
import { Icon } from "../components/icon.tsx";
import { useMay } from "../context.ts";
import { Field, useDraft } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { useNodes, useOtherPeers, useSession } from "../session/session-context.ts";
import { outputsOf, useStops } from "./active-stops.ts";
import { StopPassContext, stopAnywhere, stopLink } from "./stop-elsewhere.ts";

interface Properties {
  /** Null for all nodes. */
  readonly node: { readonly id: NodeId; readonly name: string } | null;
}

export function StopButton({ node }: Properties) {
  const [open, setOpen] = useState(false);
  if (!useMay()("create", "gpio-stops")) return null;
  return (
    <>
      <button
        type="button"
        class="danger stop-button"
        title={`Emergency stop: puts ${outputsOf(node?.name ?? null)} into their safe state`}
        onClick={() => setOpen(true)}
      >
        <Icon name="stop" /> {node === null ? "Stop outputs" : `Stop outputs of ${node.name}`}
        <span class="visually-hidden">: emergency stop</span>
      </button>
      {open && <StopDialog node={node} onClose={() => setOpen(false)} />}
    </>
  );
}

function StopDialog({ node, onClose }: Properties & { readonly onClose: () => void }) {
  const { client, lost } = useSession();
  const pass = useContext(StopPassContext);
  const stops = useStops();
  const meshSize = useNodes().length;
  const [{ reason }, field] = useDraft({ reason: "" });
  const there = useOtherPeers(new URL(window.location.href));
  // Stop passes are not forwarded between nodes, so a single-node stop must be sent to that node.
  const others = node === null ? there : there.filter(({ id }) => id === node.id);
  const outputs = outputsOf(node?.name ?? null);
  return (
    <FormDialog
      title={`Stop ${outputs}?`}
      manual="guides/pins#emergency-stop"
      action={`Stop ${outputs}`}
      busyText="Stopping…"
      danger
      onSubmit={() =>
        stopAnywhere(client, others, pass, { node: node?.id ?? null, reason: reason.trim() }, meshSize)
      }
      onDone={stops.replace}
      onClose={onClose}
    >
      <p>
        All outputs and PWM of {node?.name ?? "every node"} go to their safe state, and cannot be changed
        until the stop is cleared. Nothing is shut down, and inputs keep working. Devices on I2C and SPI are
        switched off only if their reservation has a safe transaction.
      </p>
      {node === null && (
        <p class="muted">Nodes that are down stop their outputs as soon as they reconnect.</p>
      )}
      {lost.value && pass !== null && others.length > 0 && (
        <p class="others">
          <span>
            This node is not responding, so the stop is sent through other nodes. If the browser blocks that,
            open the stop page of
          </span>
          {others.map((other) => (
            <a
              key={other.id}
              class="button danger"
              href={stopLink(other, pass, node?.id ?? null)}
              target="_blank"
              rel="noopener noreferrer"
            >
              {other.name} <Icon name="external" />
            </a>
          ))}
        </p>
      )}
      <Field
        label="Reason (optional)"
        {...field("reason")}
        autoFocus
        hint="Shown to everyone, with your name."
      />
    </FormDialog>
  );
}
