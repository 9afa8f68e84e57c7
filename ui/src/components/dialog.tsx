import type { ManualPlace } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";
import { Button } from "./button.tsx";
import { HelpLink } from "./help-link.tsx";

interface Properties {
  readonly title: string;
  /** The place in the manual that explains it. */
  readonly manual?: ManualPlace | undefined;
  readonly onClose: () => void;
  /** Wide enough for a table. */
  readonly wide?: boolean;
  /** Prevents Escape from closing it, for content that cannot be shown again. */
  readonly guarded?: boolean;
  readonly children: ComponentChildren;
}

/** A modal dialog that is open while it is mounted. Escape closes it and restores the focus. */
export function Dialog({ title, manual, onClose, wide = false, guarded = false, children }: Properties) {
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useEffect(() => {
    dialog.current?.showModal();
  }, []);
  return (
    <dialog
      ref={dialog}
      class={wide ? "wide" : ""}
      aria-labelledby={titleId}
      onCancel={(event) => {
        if (guarded) event.preventDefault();
      }}
      // Browsers let a second Escape close it all the same.
      onClose={guarded ? () => dialog.current?.showModal() : onClose}
    >
      <h2 id={titleId}>{title}</h2>
      {children}
      {/* Last, because a dialog focuses its first control. */}
      <HelpLink manual={manual} />
    </dialog>
  );
}

/** Confirms that an action has succeeded. */
export function DoneDialog({ title, onClose, children }: Pick<Properties, "title" | "onClose" | "children">) {
  return (
    <Dialog title={title} onClose={onClose}>
      <p role="status">{children}</p>
      <div class="actions">
        <Button text="Done" look="primary" autoFocus onClick={onClose} />
      </div>
    </Dialog>
  );
}
