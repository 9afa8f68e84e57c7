import type { Jwt } from "@pi-controller/schema";
import { decodeProtectedHeader } from "jose/decode/protected_header";
import { ACCESS_TYPE, STOP_PASS_TYPE } from "./jws.ts";
import { type JwtFacts, type JwtSource, makeUserJwt, type UserJwtKind } from "./user-jwt.ts";

/** A bearer token for any node. It lasts only minutes, because it carries all of its user's rights. */
export const accessJwt: UserJwtKind = { type: ACCESS_TYPE, lifetimeMs: 5 * 60_000 };

/**
 * A token that a page keeps for an emergency stop through another node when its own is down. It outlives the five minutes of a
 * JWT, because it cannot be renewed then, and allows nothing else.
 */
export const stopPass: UserJwtKind = { type: STOP_PASS_TYPE, lifetimeMs: 15 * 60_000 };

/** Signs an access JWT. It is a secret: its holder acts as its user. */
export function makeJwt(source: JwtSource, facts: JwtFacts): Jwt {
  return makeUserJwt(accessJwt, source, facts);
}

/** Reads the type from a token's header, without verifying anything. */
export function isStopPass(text: string): boolean {
  try {
    return decodeProtectedHeader(text).typ === STOP_PASS_TYPE;
  } catch {
    return false;
  }
}
