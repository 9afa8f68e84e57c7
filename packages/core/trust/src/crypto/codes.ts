import { createHash, randomBytes } from "node:crypto";
import { typedValue } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

/** Douglas Crockford's base32, which omits I, L, O and U to avoid misreading. */
const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const CROCKFORD = /^[0-9A-HJKMNP-TV-Z]+$/;
const BITS_PER_DIGIT = 5;
const ID_DIGITS = 16;
const FINGERPRINT_DIGITS = 16;
const FINGERPRINT_GROUP = 4;

/** The first `digits` times five bits of `bytes`. */
function toCrockford(bytes: Uint8Array, digits: number): string {
  let text = "";
  for (let digit = 0; digit < digits; digit++) {
    let value = 0;
    for (let bit = digit * BITS_PER_DIGIT; bit < (digit + 1) * BITS_PER_DIGIT; bit++) {
      value = (value << 1) | (((bytes[bit >> 3] ?? 0) >> (7 - (bit & 7))) & 1);
    }
    text += DIGITS[value];
  }
  return text;
}

/** Generates cryptographically random Crockford base32 digits. */
export function randomCrockford(digits: number): string {
  return toCrockford(randomBytes(Math.ceil((digits * BITS_PER_DIGIT) / 8)), digits);
}

/** `text` with a dash between groups. */
export function grouped(text: string, size: number): string {
  return text.replaceAll(new RegExp(`.{${size}}(?=.)`, "g"), "$&-");
}

/** Normalises typed Crockford base32: it ignores case, spaces and dashes, and reads I and L as 1, and O as 0. */
export function normaliseCrockford(text: string): string {
  return text
    .toUpperCase()
    .replaceAll(/[\s\-\u2010-\u2015]/g, "")
    .replaceAll(/[IL]/g, "1")
    .replaceAll("O", "0");
}

/** An id for a user: 80 random bits. */
export function newUserId(): string {
  return `user-${randomCrockford(ID_DIGITS).toLowerCase()}`;
}

/** An id for a token: 80 random bits. It is not secret. */
export function newTokenId(): string {
  return randomCrockford(ID_DIGITS).toLowerCase();
}

/** A node's fingerprint for people to compare: 80 bits of the SHA-256 of its id, as `XXXX-XXXX-XXXX-XXXX`. */
export function fingerprintOf(node: NodeId): string {
  const hash = createHash("sha256").update(node).digest();
  return grouped(toCrockford(hash, FINGERPRINT_DIGITS), FINGERPRINT_GROUP);
}

/** 100 bits, which cannot be brute-forced even with a recorded enrolment. */
const CODE_DIGITS = 20;
const GROUP = 5;
/** Matches the code in a scanned or pasted link, such as `https://192.168.1.20:8080/#setup=CODE`. */
const IN_LINK = /#(?:.*&)?setup=([^&]*)/;

/** Generates a set-up code in the form `XXXXX-XXXXX-XXXXX-XXXXX`. */
export function newSetupCode(): string {
  return grouped(randomCrockford(CODE_DIGITS), GROUP);
}

/**
 * Parses a typed, scanned or pasted set-up code.
 *
 * @returns the code in `newSetupCode`'s format; undefined if it is malformed
 */
export function parseSetupCode(text: string): string | undefined {
  const code = normaliseCrockford(IN_LINK.exec(text)?.[1] ?? typedValue(text));
  return code.length === CODE_DIGITS && CROCKFORD.test(code) ? grouped(code, GROUP) : undefined;
}
