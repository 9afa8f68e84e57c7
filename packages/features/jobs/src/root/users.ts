import { randomInt } from "node:crypto";

/**
 * A range that systemd leaves unused (https://systemd.io/UIDS-GIDS). It has 268 million ids, so a random one is as good as unique.
 * `DynamicUser=` would also give each run its own id, but comes with a `/tmp` on the card that has no size limit.
 */
const [FIRST_ID, END_OF_IDS] = [1_879_048_192, 2_147_352_576];

/** A user and group id for an unprivileged run, or for all runs of a job that has a directory. */
export function newJobUserId(): number {
  return randomInt(FIRST_ID, END_OF_IDS);
}

export function isJobUserId(id: number): boolean {
  return id >= FIRST_ID && id < END_OF_IDS;
}
