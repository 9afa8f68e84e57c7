import { useIdentity } from "../context.ts";
import { PasswordField } from "./fields.tsx";

/** A new password as it is entered: twice, for one cannot see what one types. */
interface NewPasswordEntry {
  readonly password: string;
  readonly repeated: string;
}

/** What keeps the entry from being taken; null when nothing does. */
export function newPasswordProblem({ password, repeated }: NewPasswordEntry): "short" | "different" | null {
  if (passwordAdvice(password).level === "short") return "short";
  return password === repeated ? null : "different";
}

interface Properties {
  readonly label: string;
  readonly entry: NewPasswordEntry;
  readonly onChange: (entry: NewPasswordEntry) => void;
  /** Words that an attacker would try first, beside the name of the mesh. */
  readonly context: readonly string[];
  /** Of the field, as the peer calls it; `newPassword` when left out. */
  readonly name?: string;
}

/** Asks for a new password twice, with advice while it is typed. */
export function NewPassword({ label, entry, onChange, context, name = "newPassword" }: Properties) {
  const meshName = useIdentity().status.value?.meshName ?? "";
  const advice = passwordAdvice(entry.password, [...context, meshName]);
  // While the second one is still being typed it differs of course.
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

/** How good a new password is, as far as a page can tell without a list of all that were ever stolen. */
interface PasswordAdvice {
  /** `short`: will be refused. The others are taken. */
  readonly level: "short" | "weak" | "fair" | "good";
  readonly text: string;
}

/** As the peer's rule has it (`newPasswordSchema`). */
const MIN_LENGTH = 12;
const GOOD_LENGTH = 18;
/** With fewer different characters than these, length is repetition. */
const MIN_DIFFERENT = 6;

/** What people think of first; more would not help, for an attacker has the long list. */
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
 * Advice on a password while it is typed. Length counts for more than kinds of characters (NIST SP 800-63B,
 * appendix A.2).
 *
 * @param context words that an attacker would try first, such as the user's and the mesh's name
 */
export function passwordAdvice(password: string, context: readonly string[] = []): PasswordAdvice {
  // As the schema counts: UTF-16 units.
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

/** Mostly steps of one: `abcdefghijkl`, `123456789012`. */
function isSequence(text: string): boolean {
  const codes = Array.from(text, (character) => character.codePointAt(0) ?? 0);
  const steps = codes.slice(1).filter((code, index) => Math.abs(code - (codes[index] ?? 0)) === 1);
  return steps.length > codes.length * 0.7;
}
