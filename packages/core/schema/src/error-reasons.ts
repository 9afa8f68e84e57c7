/**
 * What a program may need to tell apart, beyond an error's code. A released reason keeps its name and meaning. The manual's
 * list is generated from this one; other code imports only its type.
 */
export const errorReasons = {
  UNKNOWN_NAME: "No object has the name in the field that `fields` names",
  AMBIGUOUS_NAME: "Several objects have that name. `detail` lists their ids",
  STALE_REVISION: "The object has changed since you read it",
  OUTPUT_BLOCKED: "A rule keeps the output off",
  OUTPUT_TRIPPED: "The output stays off until a person resets it",
  OUTPUT_INTERLOCKED: "Another output of its interlock is in the way",
  EMERGENCY_STOP: "An emergency stop is active",
  PIN_RESERVED: "The pin has another holder",
  STALE_TOKEN: "The fencing token is not the reservation's current one",
  LEASE_ENDED: "The lease on the pin or lock has expired, or was released or revoked",
  LOCK_HELD: "The lock has another holder",
  NEEDS_TAKEOVER: "Another user's job would run with your rights. Repeat the request with `takeOver`",
  NODE_DOWN: "A node that the request needs is down",
  NODE_TOO_OLD: "A node that the request needs must be upgraded first",
  NOT_SET_UP: "This node belongs to no mesh yet",
  WRONG_PASSWORD: "The password or user name is wrong",
  SECOND_FACTOR_NEEDED: "The login needs a `code`, or the change needs a recently verified one",
  SECOND_FACTOR_NOT_SET_UP: "You must set up a second factor first",
  NO_OIDC_PROVIDER: "This node has no OpenID provider to trust",
  RATE_LIMITED: "Too many requests or wrong guesses. Wait for `Retry-After`",
  DISK_FULL: "A node's disk is full",
} as const;

/** Open, because a newer node may send a reason that this release lacks. */
export type ErrorReason = keyof typeof errorReasons | (string & {});
