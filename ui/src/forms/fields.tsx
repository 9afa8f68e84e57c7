import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { useIdentity } from "../context.ts";
import { useProblems } from "./submission.tsx";

interface Labelled {
  readonly label: ComponentChildren;
  readonly hint?: ComponentChildren;
  /** Of the field, as the peer calls it: what is wrong with it is then taken from the form around it. */
  readonly name?: string | undefined;
  /** What is wrong with the value, where that is known otherwise. */
  readonly problem?: string | undefined;
}

interface FrameProperties extends Labelled {
  /** The control; the attributes tie it to its label, hint and problem. */
  readonly children: (attributes: ControlAttributes) => ComponentChildren;
}

interface ControlAttributes {
  readonly id: string;
  readonly "aria-invalid": boolean;
  readonly "aria-describedby": string;
}

/** A control with its label, a hint, and what is wrong with its value. */
export function FieldFrame({ label, hint, name, problem: known, children }: FrameProperties) {
  const id = useId();
  // A value may be a list, whose parts the peer names: `ports[0]`.
  const problem = useProblems(name).problemUnder(name ?? "") ?? known;
  const hintId = `${id}-hint`;
  const problemId = `${id}-problem`;
  const describedBy = [hint === undefined ? "" : hintId, problem === undefined ? "" : problemId];
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({
        id,
        "aria-invalid": problem !== undefined,
        "aria-describedby": describedBy.filter(Boolean).join(" "),
      })}
      {hint !== undefined && (
        <p class="hint" id={hintId}>
          {hint}
        </p>
      )}
      {problem !== undefined && (
        <p class="problem" id={problemId}>
          {problem}
        </p>
      )}
    </div>
  );
}

interface Properties extends Labelled {
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly autoFocus?: boolean;
  readonly placeholder?: string;
  readonly autoComplete?: string;
  readonly inputMode?: "text" | "numeric" | "email";
  /** Drawn in letters of one width, as codes and ids are. */
  readonly code?: boolean;
}

export function Field({
  value,
  onInput,
  autoFocus = false,
  placeholder = "",
  autoComplete = "off",
  inputMode = "text",
  code = false,
  ...frame
}: Properties) {
  const input = useAutoFocus<HTMLInputElement>(autoFocus);
  return (
    <FieldFrame {...frame}>
      {(attributes) => (
        <input
          {...attributes}
          ref={input}
          type="text"
          class={code ? "code" : ""}
          value={value}
          placeholder={placeholder}
          autoFocus={autoFocus}
          autoCapitalize="none"
          autoComplete={autoComplete}
          inputMode={inputMode}
          spellcheck={false}
          onInput={(event) => onInput(event.currentTarget.value)}
        />
      )}
    </FieldFrame>
  );
}

interface FileProperties extends Labelled {
  readonly onChoose: (file: File | null) => void;
}

/** A file of this computer to choose. */
export function FileField({ onChoose, ...frame }: FileProperties) {
  return (
    <FieldFrame {...frame}>
      {(attributes) => (
        <input
          {...attributes}
          type="file"
          onChange={(event) => onChoose(event.currentTarget.files?.[0] ?? null)}
        />
      )}
    </FieldFrame>
  );
}

/** What there is to choose from: each value with what it is called. */
type Choices<Value extends string = string> = readonly (readonly [value: Value, label: string])[];

/** The choice of a filter that leaves nothing out. */
export const ALL = ["", "all"] as const;

/** The choices of a table from each value to what it is called, in its order. */
export function choicesOf<Value extends string>(labels: Readonly<Record<Value, string>>): Choices<Value> {
  return Object.entries<string>(labels).map(([value, label]) => [value as Value, label]);
}

/** Values that are called what they are. */
export function asChoices<Value extends string>(values: readonly Value[]): Choices<Value> {
  return values.map((value) => [value, value]);
}

interface SelectProperties<Value extends string> {
  readonly value: Value;
  readonly onChange: (value: Value) => void;
  readonly choices: Choices<NoInfer<Value>>;
}

export function Select<Value extends string>({ choices, onChange, ...attributes }: SelectProperties<Value>) {
  return (
    <select {...attributes} onChange={(event) => onChange(event.currentTarget.value as Value)}>
      {choices.map(([choice, label]) => (
        <option key={choice} value={choice}>
          {label}
        </option>
      ))}
    </select>
  );
}

export function SelectField<Value extends string>(properties: SelectProperties<Value> & Labelled) {
  const { value, onChange, choices, ...frame } = properties;
  return (
    <FieldFrame {...frame}>
      {(attributes) => <Select {...attributes} value={value} onChange={onChange} choices={choices} />}
    </FieldFrame>
  );
}

/** A choice with its label in the same line, as in a toolbar. */
export function InlineSelect<Value extends string>(
  properties: SelectProperties<Value> & { readonly label: string },
) {
  const { label, value, choices, onChange } = properties;
  return (
    <label>
      {label} <Select value={value} choices={choices} onChange={onChange} />
    </label>
  );
}

/** For a key or a certificate, as several lines of text. */
export function PemField({ value, onInput, placeholder = "", ...frame }: Properties) {
  return (
    <FieldFrame {...frame}>
      {(attributes) => (
        <textarea
          {...attributes}
          class="code"
          rows={5}
          value={value}
          placeholder={placeholder}
          autoComplete="off"
          spellcheck={false}
          onInput={(event) => onInput(event.currentTarget.value)}
        />
      )}
    </FieldFrame>
  );
}

interface CheckboxProperties {
  /** Whether it is ticked. */
  readonly value: boolean;
  readonly onChange: (checked: boolean) => void;
  readonly children: ComponentChildren;
}

export function Checkbox({ value, onChange, children }: CheckboxProperties) {
  return (
    <label class="choice choice-line">
      <input type="checkbox" checked={value} onChange={(event) => onChange(event.currentTarget.checked)} />
      <span>{children}</span>
    </label>
  );
}

interface PasswordProperties extends Omit<Properties, "placeholder" | "autoComplete" | "inputMode" | "code"> {
  readonly label: string;
  /** Tells password managers whether to fill one in or to make one up. */
  readonly kind: "current-password" | "new-password";
}

/** A password to fill in, which one can look at. */
export function PasswordField({ value, onInput, kind, autoFocus = false, ...frame }: PasswordProperties) {
  const [shown, setShown] = useState(false);
  const input = useAutoFocus<HTMLInputElement>(autoFocus);
  return (
    <FieldFrame {...frame}>
      {(attributes) => (
        <span class="with-button">
          <input
            {...attributes}
            ref={input}
            {...(shown ? { type: "text" } : { type: "password" })}
            value={value}
            autoFocus={autoFocus}
            autoCapitalize="none"
            autoComplete={kind}
            spellcheck={false}
            onInput={(event) => onInput(event.currentTarget.value)}
          />
          <button
            type="button"
            class="quiet"
            aria-pressed={shown}
            aria-label={`Show ${frame.label.toLowerCase()}`}
            onClick={() => setShown(!shown)}
          >
            {shown ? "Hide" : "Show"}
          </button>
        </span>
      )}
    </FieldFrame>
  );
}

/** Asks for the acting user's own password again, as whatever changes who may do what takes it. */
export function ConfirmPassword(field: Pick<Properties, "value" | "onInput" | "autoFocus">) {
  const submission = useProblems("password");
  const userName = useIdentity().principal.value?.userName ?? "";
  const problem = submission.problemOf("password");
  // The peer may say that the name or the password is wrong, as at a login; the name is no question here.
  const wrong = problem !== undefined && submission.error?.code === "UNAUTHENTICATED";
  return (
    <>
      {/* Tells password managers whose password the form is about. */}
      <input
        type="text"
        class="visually-hidden"
        autoComplete="username"
        value={userName}
        readOnly
        tabIndex={-1}
        aria-hidden="true"
      />
      <PasswordField
        {...field}
        label="Your password"
        kind="current-password"
        problem={wrong ? "Wrong password." : problem}
        hint={`The password you log in with as ${userName}. Important changes need it again.`}
      />
    </>
  );
}

/**
 * Puts the focus on an element when it is shown. The attribute alone does so in a dialog that opens, but not on a
 * page that takes the place of another one.
 */
function useAutoFocus<Focused extends HTMLElement>(wanted: boolean) {
  const element = useRef<Focused>(null);
  useEffect(() => {
    if (wanted) element.current?.focus({ preventScroll: true });
  }, []);
  return element;
}

/**
 * Ties the controls of a form to its draft: spread over one, the answer names it, has its value, and takes another one.
 *
 * @returns takes a key of the draft, and what the peer calls the field where that is something else
 */
export function fieldsOf<Draft extends object>(draft: Draft, change: (draft: Draft) => void) {
  return <Key extends keyof Draft & string>(key: Key, name: string = key) => {
    const set = (value: Draft[Key]) => change({ ...draft, [key]: value });
    // As a line of text calls it, and as a choice does.
    return { name, value: draft[key], onInput: set, onChange: set };
  };
}

/** The draft of a form with its controls, as `fieldsOf` has them, and the way to change it otherwise. */
export function useDraft<Draft extends object>(initial: Draft | (() => Draft)) {
  const [draft, setDraft] = useState(initial);
  return [draft, fieldsOf(draft, setDraft), setDraft] as const;
}

/** What is chosen once the box of `name` has been clicked. */
export function toggledIn(chosen: readonly string[], name: string): readonly string[] {
  return chosen.includes(name) ? chosen.filter((other) => other !== name) : [...chosen, name];
}
