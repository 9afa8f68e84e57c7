import { type FencingToken, fencingTokenSchema } from "@pi-controller/hardware/schemas";
import { fieldError } from "@pi-controller/schema";

export interface TokenParts {
  /** Higher in each run of the owner: see `Tokens`. */
  readonly bootEpoch: number;
  /** Increases with each grant of that epoch. */
  readonly seq: number;
}

/** @throws RangeError unless both parts are integers from 0 to 999,999,999,999,999 */
export function tokenOf(bootEpoch: number, seq: number): FencingToken {
  const token = `${bootEpoch}.${seq}`;
  if (!fencingTokenSchema.safeParse(token).success) {
    throw new RangeError(`${token} is not a valid fencing token`);
  }
  return token;
}

/** @throws MeshError INVALID_ARGUMENT that names the field `token` */
export function parseToken(token: FencingToken): TokenParts {
  const [bootEpoch = "", seq = ""] = fencingTokenSchema.safeParse(token).data?.split(".") ?? [];
  if (seq === "") throw fieldError("Invalid token", "token", "must be a fencing token such as 3.17");
  return { bootEpoch: Number(bootEpoch), seq: Number(seq) };
}

/**
 * @returns a negative number if the first is older, 0 if both belong to the same grant
 * @throws MeshError INVALID_ARGUMENT for a malformed token
 */
export function compareTokens(one: FencingToken, other: FencingToken): number {
  const [first, second] = [parseToken(one), parseToken(other)];
  return first.bootEpoch - second.bootEpoch || first.seq - second.seq;
}
