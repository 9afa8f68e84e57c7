import { createPortal } from "preact";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { lazyDialog } from "../../components/pages.tsx";
import { useMayWithAuthority } from "../../context.ts";

const FamilyMemberDialog = lazyDialog(
  async () => (await import("./family-member-dialog.tsx")).FamilyMemberDialog,
);

/** Renders nothing for a user who may not create both a role and a user. */
export function AddFamilyMemberButton({ onDone }: { readonly onDone?: () => void }) {
  const [open, setOpen] = useState(false);
  const may = useMayWithAuthority();
  if (!may("create", "users") || !may("update", "roles")) return null;
  return (
    <>
      <Button text="Add family member" icon="user" onClick={() => setOpen(true)} />
      {open &&
        createPortal(
          <FamilyMemberDialog onDone={() => onDone?.()} onClose={() => setOpen(false)} />,
          document.body,
        )}
    </>
  );
}
