// Time-based one-time passwords (RFC 6238) with SHA-1, six digits and 30 s, the only parameters that every app supports.
import { createHmac } from "node:crypto";
import { HOTP, Secret, TOTP } from "otpauth";
import { RECOVERY_CODES } from "../statements/statements.ts";
import { grouped, normaliseCrockford, randomCrockford } from "./codes.ts";
import { toBase64Url, utf8 } from "./encoding.ts";
import { deriveKey, seal, unseal } from "./symmetric.ts";

export const STEP_MS = TOTP.defaults.period * 1_000;
/** The length that RFC 4226 section 4 recommends. */
const SECRET_BYTES = 20;
/** 60 bits, which cannot be guessed at the rate of password checks. */
const RECOVERY_DIGITS = 12;
const RECOVERY_HASH_BYTES = 16;

/** @returns a random secret in base32, as apps expect it */
export function newTotpSecret(): string {
  return new Secret({ size: SECRET_BYTES }).base32;
}

/** The number of the 30-second step that a Unix time in ms falls into. */
export function stepAt(timeMs: number): number {
  return TOTP.counter({ timestamp: timeMs });
}

/** The code of a step (RFC 4226 section 5.3). @param secret in upper-case base32 */
export function totpCode(secret: string, step: number): string {
  return HOTP.generate({ secret, counter: step });
}

/**
 * Finds the step that a code belongs to, allowing one step of drift (RFC 6238 section 5.2).
 *
 * @param timesMs the Unix times that may be the current one
 * @returns the latest matching step; undefined for a wrong code
 */
export function matchingStep(secret: string, code: string, timesMs: readonly number[]): number | undefined {
  const steps = timesMs.map(stepAt).flatMap((step) => [step - 1, step, step + 1]);
  const matching = steps.filter(
    (step) => HOTP.validate({ token: code, secret, counter: step, window: 0 }) !== null,
  );
  return matching.length === 0 ? undefined : Math.max(...matching);
}

/** The link that apps read from a QR code. */
export function otpauthUri(
  secret: string,
  names: { readonly issuer: string; readonly account: string },
): string {
  // A colon separates the names even if it is escaped.
  const [issuer, label] = [names.issuer.replaceAll(":", " "), names.account.replaceAll(":", " ")];
  return new TOTP({ secret, issuer, label }).toString();
}

export interface TypedCode {
  readonly kind: "totp" | "recovery";
  /** Without spaces and dashes. */
  readonly text: string;
}

/** Parses a typed or pasted code. @returns undefined if it has the form of neither kind */
export function parseCode(typed: string): TypedCode | undefined {
  // NFKC turns full-width digits into ASCII, and text copied from a page may have invisible format characters.
  const text = normaliseCrockford(typed.normalize("NFKC").replaceAll(/[\p{Cf}\u2212]/gu, ""));
  if (text.length === TOTP.defaults.digits && /^\d+$/.test(text)) return { kind: "totp", text };
  return text.length === RECOVERY_DIGITS && /^[0-9A-Z]+$/.test(text) ? { kind: "recovery", text } : undefined;
}

/** @param seed the user's, see `UserKey` @returns codes to show once, and the hashes to store */
export function newRecoveryCodes(seed: Uint8Array): { readonly codes: string[]; readonly hashes: string[] } {
  const texts = Array.from({ length: RECOVERY_CODES }, () => randomCrockford(RECOVERY_DIGITS));
  return {
    codes: texts.map((text) => grouped(text, 4)),
    hashes: texts.map((text) => recoveryCodeHash(seed, text)),
  };
}

/** Keyed, so that nobody can test guesses against it without the user's password. */
export function recoveryCodeHash(seed: Uint8Array, text: string): string {
  const mac = createHmac("sha256", deriveKey(seed, "recovery code")).update(text).digest();
  return toBase64Url(mac.subarray(0, RECOVERY_HASH_BYTES));
}

/** Seals a secret so that only the user's seed opens it. The seed stays the same when they change their password. */
export function sealTotpSecret(seed: Uint8Array, factorId: string, secret: string): string {
  return seal(deriveKey(seed, "totp secret"), utf8(secret), `totp ${factorId}`);
}

/** @throws MeshError DATA_LOSS if it was not sealed with this seed, for this factor */
export function openTotpSecret(seed: Uint8Array, factorId: string, sealed: string): string {
  return new TextDecoder().decode(unseal(deriveKey(seed, "totp secret"), sealed, `totp ${factorId}`));
}
