import type { NodeId } from "@pi-controller/schema";
import { type ComponentChildren, createPortal } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { lazyDialog } from "../../components/pages.tsx";
import { useMay } from "../../context.ts";

const DeviceDialog = lazyDialog(async () => (await import("./device-dialog.tsx")).DeviceDialog);

/**
 * The dialog is separate from its button, because an empty state's button disappears when anyone adds the first device.
 *
 * @param node the node that the dialog starts with
 */
export function useAddDeviceDialog(node?: NodeId): {
  readonly open: () => void;
  readonly dialog: ComponentChildren;
} {
  const [isOpen, setOpen] = useState(false);
  return {
    open: () => setOpen(true),
    dialog:
      isOpen && createPortal(<DeviceDialog node={node} onClose={() => setOpen(false)} />, document.body),
  };
}

interface Properties {
  readonly onClick: () => void;
  readonly look?: "primary";
}

/** Renders nothing for a user who may not add devices. */
export function AddDeviceButton({ onClick, look }: Properties) {
  if (!useMay()("create", "devices")) return null;
  return <Button text="Add device" icon="plus" look={look} onClick={onClick} />;
}
