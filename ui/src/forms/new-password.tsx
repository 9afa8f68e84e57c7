import { useIdentity } from "../context.ts";
import { PasswordField } from "./fields.tsx";

/** A new password and its confirmation. */
interface NewPasswordEntry {
  readonly password: string;
  readonly repeated: string;
}

/** Why the entry is not acceptable, or null if it is. */
export function newPasswordProblem({ password, repeated }: NewPasswordEntry): "short" | "different" | null {
  if (passwordAdvice(password).level === "short") return "short";
  return password === repeated ? null : "different";
}

interface Properties {
  readonly label: string;
  readonly entry: NewPasswordEntry;
  readonly onChange: (entry: NewPasswordEntry) => void;
  /** Words that an attacker would try first, in addition to the mesh's name. */
  readonly context: readonly string[];
  /** The field's name in the API. Defaults to `newPassword`. */
  readonly name?: string;
}

/** Asks for a new password twice, with advice while it is typed. */
export function NewPassword({ label, entry, onChange, context, name = "newPassword" }: Properties) {
  const meshName = useIdentity().status.value?.meshName ?? "";
  const advice = passwordAdvice(entry.password, [...context, meshName]);
  // A confirmation that is still being typed does not count as a mismatch.
  const different = entry.repeated !== "" && !entry.password.startsWith(entry.repeated);
  const unfinished = entry.repeated !== "" && entry.repeated !== entry.password;
  return (
    <>
      <PasswordField
        label={label}
        value={entry.password}
        onInput={(password) => onChange({ ...entry, password })}
        kind="new-password"
        hint={<span class={`advice advice-${advice.level}`}>{advice.text}</span>}
        name={name}
      />
      <PasswordField
        label={`Repeat ${label.toLowerCase()}`}
        value={entry.repeated}
        onInput={(repeated) => onChange({ ...entry, repeated })}
        kind="new-password"
        hint={unfinished && !different ? "Keep typing…" : undefined}
        problem={different ? "The passwords do not match." : undefined}
      />
    </>
  );
}

/** An estimate of a password's strength, made without a list of breached passwords. */
interface PasswordAdvice {
  /** Only `short` passwords are rejected. */
  readonly level: "short" | "weak" | "fair" | "good";
  readonly text: string;
}

/** Must match `newPasswordSchema`. */
const MIN_LENGTH = 12;
const GOOD_LENGTH = 18;
/** A password with fewer distinct characters counts as repetitive. */
const MIN_DIFFERENT = 6;

/** The most obvious choices. A longer list would still be no match for an attacker's. */
const common = [
  "password",
  "passwort",
  "raspberry",
  "qwerty",
  "qwertz",
  "letmein",
  "welcome",
  "admin",
  "12345",
];

/**
 * Rates a password as it is typed. Length matters more than character classes (NIST SP 800-63B, appendix A.2).
 *
 * @param context words that an attacker would try first, such as the names of the user and the mesh
 */
export function passwordAdvice(password: string, context: readonly string[] = []): PasswordAdvice {
  // Counts UTF-16 code units, like the schema.
  const { length } = password;
  if (length < MIN_LENGTH) {
    const missing = MIN_LENGTH - length;
    const text = `${missing} more character${missing === 1 ? "" : "s"} needed. Four or five random words are strong and easy to type.`;
    return { level: "short", text };
  }
  const guess = [
    ...common,
    ...context.map((word) => word.toLowerCase()).filter((word) => word.length > 2),
  ].find((word) => password.toLowerCase().includes(word));
  const rest = guess === undefined ? length : length - guess.length;
  if (guess !== undefined && rest < MIN_LENGTH)
    return { level: "weak", text: `Weak: “${guess}” is easy to guess.` };
  if (new Set(password).size < MIN_DIFFERENT || isSequence(password))
    return { level: "weak", text: "Weak: too repetitive." };
  if (rest < GOOD_LENGTH) return { level: "fair", text: "Fair. Add another word to make it stronger." };
  return { level: "good", text: "Strong." };
}

/** Whether most characters are consecutive, as in `abcdefghijkl` or `123456789012`. */
function isSequence(text: string): boolean {
  const codes = Array.from(text, (character) => character.codePointAt(0) ?? 0);
  const steps = codes.slice(1).filter((code, index) => Math.abs(code - (codes[index] ?? 0)) === 1);
  return steps.length > codes.length * 0.7;
}
