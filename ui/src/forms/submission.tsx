import { type FieldProblem, MeshError } from "@pi-controller/schema";
import { createContext } from "preact";
import { useContext, useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Problem } from "../components/loaded-content.tsx";
import { browserClock } from "../time/page-clock.ts";

/** Thrown to stop a submission if the form itself shows why. */
export const EXPLAINED = new MeshError("CANCELLED", "Nothing was saved");

/** The state of a form's submission. */
export interface Submission {
  readonly busy: boolean;
  readonly error: MeshError | null;
  /** The end of a lockout, as monotonic time in ms; null if there is none. */
  readonly lockedUntil: number | null;
  /** The error of a field, by a path such as `labels.role`. */
  readonly problemOf: (field: string) => string | undefined;
  /** The error of a field or of anything nested in it, such as `rules[0].verbs` in `rules`. */
  readonly problemUnder: (field: string) => string | undefined;
  /** The error to show above the form, unless `shownFields` cover all of it. */
  readonly general: (shownFields: readonly string[]) => string | null;
  /** Runs an attempt, unless one is running, and stores any MeshError that it throws. */
  readonly run: (attempt: () => Promise<unknown>) => Promise<void>;
}

/**
 * Tracks a form's submissions.
 *
 * @param onDone called after each successful one
 */
export function useSubmission(onDone?: () => void): Submission {
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<MeshError | null>(null);
  const [lockedUntil, setLockedUntil] = useState<number | null>(null);
  return {
    busy,
    error,
    lockedUntil,
    problemOf: (field) => sentence(problemsOf(error).find((problem) => problem.field === field)),
    problemUnder: (field) => sentence(problemsOf(error).find((problem) => isUnder(problem.field, field))),
    general: (shownFields) => generalText(error, shownFields),
    async run(attempt) {
      if (busy) return;
      setBusy(true);
      setError(null);
      try {
        await attempt();
        onDone?.();
      } catch (caught) {
        if (!(caught instanceof MeshError)) throw caught;
        setError(caught);
        const waitMs = lockoutMs(caught);
        setLockedUntil(waitMs === null ? null : browserClock.monotonic() + waitMs);
      } finally {
        setBusy(false);
      }
    },
  };
}

/** The error to show above a form: null if every problem is shown beside its field, otherwise the whole message. */
export function generalText(error: MeshError | null, shownFields: readonly string[]): string | null {
  if (error === null || error === EXPLAINED) return null;
  const fields = problemsOf(error);
  const allShown =
    fields.length > 0 && fields.every(({ field }) => shownFields.some((shown) => isUnder(field, shown)));
  if (allShown) return null;
  return error.code === "PERMISSION_DENIED"
    ? `You don’t have the right to do this. ${error.message}`
    : error.message;
}

/** Capitalizes a field's error for display on its own. The API's messages start in lower case. */
export function sentence(problem: FieldProblem | undefined): string | undefined {
  return problem && `${problem.message.charAt(0).toUpperCase()}${problem.message.slice(1)}`;
}

export function isUnder(field: string, parent: string): boolean {
  return field === parent || field.startsWith(`${parent}.`) || field.startsWith(`${parent}[`);
}

/** The field errors of an error. An authentication error is attributed to the password field. */
export function problemsOf(error: MeshError | null): readonly FieldProblem[] {
  if (error === null) return [];
  if (error.details.fields !== undefined) return error.details.fields;
  return error.code === "UNAUTHENTICATED" ? [{ field: "password", message: error.message }] : [];
}

/** The length of the lockout that an error reports, in ms; null if it reports none. */
export function lockoutMs({ code, details }: MeshError): number | null {
  return code === "RESOURCE_EXHAUSTED" ? (details.retryAfterMs ?? null) : null;
}

/**
 * The error of an action that has no form.
 *
 * @param what the action that failed, shown before the reason
 */
export function SubmissionError({ of, what }: { readonly of: Submission; readonly what?: string }) {
  return <Problem what={what} text={of.error?.message} manual={of.error?.details.manual} />;
}

type Problems = Pick<Submission, "error" | "problemOf" | "problemUnder">;

export const FormContext = createContext<{
  readonly submission: Problems;
  /** The fields that show their own errors. */
  readonly shown: Set<string>;
  /** Steps that parts of the form run before it is submitted. */
  readonly preparations: Set<() => Promise<void>>;
} | null>(null);

const noProblems: Problems = { error: null, problemOf: () => undefined, problemUnder: () => undefined };

/** The errors of the enclosing form's last submission. Registers `field` as showing its own error. */
export function useProblems(field: string | undefined): Problems {
  const { shown, submission } = useContext(FormContext) ?? {};
  useEffect(() => {
    if (field === undefined || shown === undefined) return undefined;
    shown.add(field);
    return () => void shown.delete(field);
  }, [field, shown]);
  return submission ?? noProblems;
}

/** Runs `prepare` before the enclosing form is submitted. If it throws, the form shows the error and is not submitted. */
export function useBeforeSubmit(prepare: () => Promise<void>): void {
  const preparations = useContext(FormContext)?.preparations;
  useLayoutEffect(() => {
    preparations?.add(prepare);
    return () => void preparations?.delete(prepare);
  });
}
