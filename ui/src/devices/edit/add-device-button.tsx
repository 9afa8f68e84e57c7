import type { NodeId } from "@pi-controller/schema";
import { createPortal } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { useMay } from "../../context.ts";
import { DeviceDialog } from "./device-dialog.tsx";

interface Properties {
  /** The node that the dialog starts with. */
  readonly node?: NodeId;
  readonly look?: "primary";
}

/** Renders nothing for a user who may not add devices. */
export function AddDeviceButton({ node, look }: Properties) {
  const [open, setOpen] = useState(false);
  if (!useMay()("create", "devices")) return null;
  return (
    <>
      <Button text="Add device" icon="plus" look={look} onClick={() => setOpen(true)} />
      {open && createPortal(<DeviceDialog node={node} onClose={() => setOpen(false)} />, document.body)}
    </>
  );
}
