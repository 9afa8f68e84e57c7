import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { lazyDialog } from "../components/pages.tsx";
import { useSession } from "../session/session-context.ts";
import { useMethods } from "./use-methods.ts";

const AddNodeDialog = lazyDialog(async () => (await import("./add-node-dialog.tsx")).AddNodeDialog);

/** Opens the dialog with all ways to add a node. Renders nothing for a user who may use none. */
export function AddNodeButton({ look }: { readonly look?: "primary" }) {
  const { lost } = useSession();
  const methods = useMethods();
  const [open, setOpen] = useState(false);
  if (methods.length === 0) return null;
  return (
    <>
      <Button text="Add node" icon="plus" look={look} disabled={lost.value} onClick={() => setOpen(true)} />
      {open && <AddNodeDialog onClose={() => setOpen(false)} />}
    </>
  );
}
