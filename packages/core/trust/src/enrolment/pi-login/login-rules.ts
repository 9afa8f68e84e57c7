// What a member and an unclaimed node both know about claiming a Pi with its own user and password.
import { fieldError, MeshError, type PiLogin } from "@pi-controller/schema";
import { loginUnavailable } from "../protocol/messages.ts";

/** How many wrong logins an unclaimed node takes, from all addresses together, until it restarts. */
export const MAX_LOGIN_GUESSES = 20;

/** Defaults of systems for the Pi, and the first entries of every list of leaked passwords. */
const WELL_KNOWN = [
  ...["raspberry", "raspberrypi", "raspberry1", "raspberrypi1", "Raspberry", "pi", "pi-controller"],
  ...["admin", "root", "ubuntu", "dietpi", "changeme", "password", "Password", "password1", "qwerty"],
  ...["1234", "12345", "123456", "12345678", "123456789"],
];

/** The passwords that never claim a Pi, because a stranger would try them first. */
export function wellKnownPasswords(userName: string): readonly string[] {
  return [...WELL_KNOWN, userName];
}

/** Phones add a capital letter and a space to what is typed. Raspberry Pi Imager allows neither in a user name. */
export function normalUserName(typed: string): string {
  return typed.trim().toLowerCase();
}

/**
 * Refuses a well-known password without looking at the Pi's, so that the answer does not tell strangers whether it has one.
 *
 * @throws MeshError INVALID_ARGUMENT naming `piPassword`
 */
export function refuseWellKnown({ piPassword, piUser }: PiLogin): void {
  if (!wellKnownPasswords(normalUserName(piUser)).includes(piPassword)) return;
  const advice = "anybody could guess this password. Change it on the Pi, or use the set-up code";
  throw fieldError("This password cannot claim a Pi", "piPassword", advice);
}

export function wrongLogin(): MeshError {
  const fields = [{ field: "piPassword", message: "wrong user name or password for this Pi" }];
  return new MeshError("INVALID_ARGUMENT", "Wrong user name or password for this Pi", {
    fields,
    reason: "WRONG_PASSWORD",
  });
}

const refusals = {
  "no-password":
    "This Pi has no user with a password. Write the card again with both set in Raspberry Pi Imager, or use the set-up code",
  "too-many-guesses": `This Pi has had ${MAX_LOGIN_GUESSES} wrong passwords. Switch it off and on again, or use its set-up code`,
} as const;

/** Why a node accepts no login at all. */
export type LoginRefusal = keyof typeof refusals;

export function loginRefused(why: LoginRefusal): MeshError {
  return loginUnavailable(refusals[why]);
}
