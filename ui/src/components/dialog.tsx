import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";
import { Button } from "./button.tsx";
import { CopyField } from "./copy-field.tsx";

interface Properties {
  readonly title: string;
  readonly onClose: () => void;
  /** Holds a table. */
  readonly wide?: boolean;
  /** Escape does not close it: what it shows would be lost. */
  readonly guarded?: boolean;
  readonly children: ComponentChildren;
}

/** A modal dialog, open as long as it is there. Escape closes it, and the focus goes back to where it was. */
export function Dialog({ title, onClose, wide = false, guarded = false, children }: Properties) {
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
      onClose={onClose}
    >
      <h2 id={titleId}>{title}</h2>
      {children}
    </dialog>
  );
}

/** Says that what was asked for is done, and what comes of it. */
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

interface ShownOnceProperties extends Pick<Properties, "title" | "onClose"> {
  /** What follows from its being shown this one time. */
  readonly warning: string;
  /** What the secret is. */
  readonly label: string;
  readonly secret: string;
  /** How it is used. */
  readonly children: ComponentChildren;
}

/** Shows a secret that nobody can see again; only its button closes it. */
export function ShownOnceDialog({ title, warning, label, secret, onClose, children }: ShownOnceProperties) {
  return (
    <Dialog title={title} onClose={onClose} guarded>
      <div class="stack">
        <p class="warning">
          <b>This is shown only once.</b> {warning}
        </p>
        <CopyField label={label} text={secret} />
        {children}
        <div class="actions">
          <Button text="I have saved it" onClick={onClose} />
        </div>
      </div>
    </Dialog>
  );
}
