import type { Jwt, Rule } from "@pi-controller/schema";
import { decodeProtectedHeader } from "jose";
import { ACCESS_TYPE, STOP_PASS_TYPE } from "./jws.ts";
import { type JwtFacts, type JwtSource, makeUserJwt, type UserJwtKind } from "./user-jwt.ts";

/** What any node takes as a bearer token: for minutes, since its holder can do all that its user may. */
export const accessJwt: UserJwtKind = { type: ACCESS_TYPE, lifetimeMs: 5 * 60_000 };

/**
 * What a page keeps for the moment in which its node has gone: any other one takes it for an emergency stop. Longer than
 * the five minutes of a JWT, as nobody makes a new one then; it can do no more than stop.
 */
export const stopPass: UserJwtKind = { type: STOP_PASS_TYPE, lifetimeMs: 15 * 60_000 };

/** What is left of its user's rights. */
export const stopPassScope: readonly Rule[] = [{ verbs: ["create"], resources: ["gpio-stops"] }];

/** Makes one, as `makeUserJwt`. It is a secret: its holder acts as its user. */
export function makeJwt(source: JwtSource, facts: JwtFacts): Jwt {
  return makeUserJwt(accessJwt, source, facts);
}

/** What a text says it is; nothing of it has been verified. */
export function isStopPass(text: string): boolean {
  try {
    return decodeProtectedHeader(text).typ === STOP_PASS_TYPE;
  } catch {
    return false;
  }
}
