// CPace, a password-authenticated key exchange (draft-irtf-cfrg-cpace), with ristretto255 and SHA-512. Two parties get the same
// key only if they have the same password. An exchange lets the other party test one guess, and an observer none.
import { createHash, randomBytes } from "node:crypto";
import { ristretto255, ristretto255_hasher } from "@noble/curves/ed25519.js";
import { bytesToNumberLE } from "@noble/curves/utils.js";
import { utf8 } from "./encoding.ts";

const DOMAIN = "CPaceRistretto255";
const HASH_BLOCK_BYTES = 128;
const { Point } = ristretto255;

export interface CpaceInput {
  readonly role: "initiator" | "responder";
  readonly password: Uint8Array;
  /** Names both parties, so that the exchange cannot be relayed to a third. */
  readonly channel: Uint8Array;
  /** Unique to this exchange. */
  readonly session: Uint8Array;
  /** Public data of the initiator and the responder, on which the key also depends. */
  readonly associated?: readonly [Uint8Array, Uint8Array];
}

export interface CpaceParty {
  /** The 32 bytes to send to the other party. */
  readonly share: Uint8Array;
  /** @returns the key of 64 bytes; undefined if the other party's share is invalid */
  finish(otherShare: Uint8Array): Uint8Array | undefined;
}

/**
 * Starts one party's side of an exchange.
 *
 * @param scalar this party's secret; only test vectors give one
 */
export function startCpace(input: CpaceInput, scalar: bigint = randomScalar()): CpaceParty {
  const { associated: [ofInitiator, ofResponder] = [utf8(""), utf8("")], role, session } = input;
  const share = generatorOf(input).multiply(scalar).toBytes();
  return {
    share,
    finish(otherShare) {
      const point = pointOf(otherShare);
      // The neutral element would give a key that does not depend on the password.
      if (point === undefined || point.is0()) return undefined;
      const [first, second] = role === "initiator" ? [share, otherShare] : [otherShare, share];
      const secret = point.multiply(scalar).toBytes();
      return hashOf(utf8(`${DOMAIN}_ISK`), session, secret, first, ofInitiator, second, ofResponder);
    },
  };
}

function generatorOf({ channel, password, session }: CpaceInput): InstanceType<typeof Point> {
  const domain = utf8(DOMAIN);
  const usedBytes = 1 + withLength(password).length + withLength(domain).length;
  const padding = new Uint8Array(Math.max(0, HASH_BLOCK_BYTES - usedBytes));
  const generator = ristretto255_hasher.deriveToCurve?.(hashOf(domain, password, padding, channel, session));
  if (generator === undefined) throw new Error("@noble/curves cannot derive an element of ristretto255");
  return generator;
}

function pointOf(share: Uint8Array): InstanceType<typeof Point> | undefined {
  try {
    return Point.fromBytes(share);
  } catch {
    return undefined;
  }
}

/** Twice the bits of the group's order make the bias negligible. */
function randomScalar(): bigint {
  return (bytesToNumberLE(randomBytes(64)) % (Point.Fn.ORDER - 1n)) + 1n;
}

function hashOf(...parts: readonly Uint8Array[]): Uint8Array {
  return createHash("sha512")
    .update(Buffer.concat(parts.map(withLength)))
    .digest();
}

/** Puts the length in front, in LEB128. */
function withLength(bytes: Uint8Array): Uint8Array {
  const length: number[] = [];
  let rest = bytes.length;
  for (; rest >= 0x80; rest >>= 7) length.push((rest & 0x7f) | 0x80);
  return Buffer.concat([Uint8Array.of(...length, rest), bytes]);
}
