import type { CallOptions } from "@pi-controller/client";
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Dialog } from "../components/dialog.tsx";
import { Icon } from "../components/icon.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { formatCountdown } from "../format/time.ts";
import { useSecond } from "../time/page-clock.ts";
import { ConfirmPassword } from "./fields.tsx";
import { FormContext, type Submission, useSubmission } from "./submission.tsx";

interface FormProperties {
  /** What the button that does it says. */
  readonly action: string;
  readonly busyText: string;
  /** Something is lost by it. */
  readonly danger?: boolean;
  /** The form's own when left out. */
  readonly submission?: Submission;
  /** Fields whose problems are shown in another way than by their `name`. */
  readonly shownFields?: readonly string[];
  /** What keeps the form from being sent as it is. */
  readonly disabled?: boolean;
  readonly onSubmit: () => Promise<unknown>;
  /** Stands before the button that sends the form. */
  readonly secondary?: ComponentChildren;
  readonly children: ComponentChildren;
}

/**
 * A form with what went wrong above it and its buttons below. After a refusal the focus goes to the first field
 * that is wrong; while the peer takes no attempt the form counts down instead of being sent.
 */
export function Form(properties: FormProperties) {
  const own = useSubmission();
  const { submission = own, shownFields = [], danger = false, disabled = false } = properties;
  const shown = useRef(new Set<string>()).current;
  const form = useRef<HTMLFormElement>(null);
  const locked = useLocked(submission.lockedUntil);
  useEffect(() => {
    if (submission.error === null) return;
    const wrong = form.current?.querySelector<HTMLElement>('[aria-invalid="true"], [data-problem] input');
    if (wrong) return wrong.focus();
    // It stands above the form, whose button may be far below.
    form.current?.querySelector("[role=alert]")?.scrollIntoView({ block: "nearest" });
  }, [submission.error]);
  const general = locked ? null : submission.general([...shownFields, ...shown]);
  return (
    <form
      ref={form}
      noValidate
      onSubmit={(event) => {
        event.preventDefault();
        if (!locked && !disabled) void submission.run(properties.onSubmit);
      }}
    >
      <Problem text={general} />
      {submission.lockedUntil !== null && (
        <Lockout until={submission.lockedUntil} what={submission.error?.message ?? "Too many attempts."} />
      )}
      <FormContext.Provider value={{ submission, shown }}>{properties.children}</FormContext.Provider>
      <div class="actions">
        {properties.secondary}
        <button
          type="submit"
          class={danger ? "danger solid" : "primary"}
          disabled={submission.busy || locked || disabled}
        >
          {submission.busy ? properties.busyText : properties.action}
        </button>
      </div>
    </form>
  );
}

interface LockoutProperties {
  /** Monotonic time in ms. */
  readonly until: number;
  readonly what: string;
}

/** Counts down until the peer takes another attempt; nothing when it does already. */
export function Lockout({ until, what: reason }: LockoutProperties) {
  const remainingMs = until - useSecond();
  // What peers say ends without a full stop.
  const what = /[.!?]$/.test(reason) ? reason : `${reason}.`;
  if (remainingMs <= 0) return null;
  return (
    <p class="lockout">
      <Icon name="suspect" />
      <span>
        <span class="visually-hidden" role="alert">
          Temporarily locked: {what}
        </span>
        <span aria-hidden="true">{what}</span> Try again in <b role="timer">{formatCountdown(remainingMs)}</b>
        .
      </span>
    </p>
  );
}

/** Whether a lock-out is over; renders again when it is. */
export function useLocked(until: number | null): boolean {
  const now = useSecond();
  return until !== null && until > now;
}

/** What a dialog tells the component that has opened it. */
export interface DialogCallbacks {
  readonly onDone: () => void;
  readonly onClose: () => void;
}

interface FormDialogProperties<Result> extends Omit<FormProperties, "secondary"> {
  readonly title: string;
  readonly cancel?: string;
  /** Holds more than a column of fields. */
  readonly wide?: boolean;
  readonly onSubmit: () => Promise<Result>;
  readonly onDone?: (result: Result) => void;
  readonly onClose: () => void;
}

/**
 * A dialog that does one thing: what it takes, what went wrong, and the two buttons. With `onDone` it closes by itself after that;
 * otherwise `onSubmit` says how it goes on.
 */
export function FormDialog<Result>(properties: FormDialogProperties<Result>) {
  const { title, onSubmit, onDone, onClose, cancel = "Cancel", wide = false, ...form } = properties;
  const submit = async () => {
    const result = await onSubmit();
    if (onDone === undefined) return;
    onDone(result);
    onClose();
  };
  return (
    <Dialog title={title} onClose={onClose} wide={wide}>
      <Form {...form} onSubmit={submit} secondary={<Button text={cancel} onClick={onClose} />} />
    </Dialog>
  );
}

interface PasswordDialogProperties<Result> extends Omit<FormDialogProperties<Result>, "onSubmit"> {
  /** The password is the first thing to fill in. */
  readonly autoFocus?: boolean;
  readonly onSubmit: (password: string) => Promise<Result>;
}

/** A `FormDialog` that ends by asking for the user's own password, and cannot be sent without it. */
export function PasswordDialog<Result>(properties: PasswordDialogProperties<Result>) {
  const { autoFocus = false, children, disabled = false, onSubmit, ...dialog } = properties;
  const [password, setPassword] = useState("");
  return (
    <FormDialog {...dialog} disabled={disabled || password === ""} onSubmit={() => onSubmit(password)}>
      {children}
      <ConfirmPassword value={password} onInput={setPassword} autoFocus={autoFocus} />
    </FormDialog>
  );
}

/** Confirms something that cannot be undone, by asking for the user's password. */
export function ConfirmDialog({ children, ...dialog }: PasswordDialogProperties<unknown> & DialogCallbacks) {
  return (
    <PasswordDialog {...dialog} danger autoFocus>
      <div class="stack">{children}</div>
    </PasswordDialog>
  );
}

/** For what takes a password: checking one costs a Pi Zero seconds, and others may be in front. */
export const CONFIRMED: CallOptions = { timeoutMs: 60_000 };

/** For what also talks to another node that may be slow or gone. */
export const CONFIRMED_AT_OTHER_NODE: CallOptions = { timeoutMs: 90_000 };
