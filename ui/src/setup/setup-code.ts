/** Digits of a set-up code: 100 bits in Crockford's base 32, which has no I, L, O and U. */
const SETUP_CODE_DIGITS = 20;
const GROUP = 5;
const DIGIT = /^[0-9A-HJKMNP-TV-Z]$/;

/** The result of parsing a set-up code. */
type EnteredCode =
  | { readonly state: "empty" }
  | { readonly state: "complete"; readonly code: string }
  | { readonly state: "incomplete"; readonly digits: number; readonly problem: string };

/**
 * Parses a typed, pasted or scanned set-up code, or a set-up URL that contains one. Ignores case, spaces and dashes,
 * and reads I and L as 1 and O as 0 (Crockford's base 32). Catching mistakes here saves one of the limited attempts.
 */
export function readSetupCode(text: string): EnteredCode {
  const digits = Array.from(plainDigits(text));
  if (digits.length === 0) return { state: "empty" };
  const invalid = digits.find((digit) => !DIGIT.test(digit));
  if (invalid !== undefined) {
    return {
      state: "incomplete",
      digits: digits.length,
      problem: `Set-up codes do not contain “${invalid}”`,
    };
  }
  if (digits.length === SETUP_CODE_DIGITS) return { state: "complete", code: groupDigits(digits.join("")) };
  const problem = `${digits.length} of ${SETUP_CODE_DIGITS} characters`;
  return { state: "incomplete", digits: digits.length, problem };
}

/** The code in a fragment such as `#setup=XXXXX-...`, or null. */
export function codeOfFragment(fragment: string): string | null {
  return /^#(?:.*&)?setup=([^&]+)/.exec(fragment)?.[1] ?? null;
}

function plainDigits(text: string): string {
  const code = /[#&]setup=([^&\s]+)/.exec(text)?.[1] ?? text;
  return code
    .replaceAll("%20", "")
    .replace(/[\s\-–—_.]/g, "")
    .toUpperCase()
    .replace(/[IL]/g, "1")
    .replaceAll("O", "0");
}

function groupDigits(digits: string): string {
  return digits.match(new RegExp(`.{1,${GROUP}}`, "g"))?.join("-") ?? "";
}
