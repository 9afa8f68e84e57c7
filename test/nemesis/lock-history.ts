import { execFileSync } from "node:child_process";
import { porcupineProgram } from "../support/porcupine-build.ts";

/** When a successful request was sent and answered, in ms on the test's clock. */
export interface Exchange {
  readonly sentMs: number;
  readonly answeredMs: number;
}

/** One grant of a lock, as its holder saw it. */
export interface LockGrant {
  readonly name: string;
  readonly token: number;
  readonly acquired: Exchange;
  readonly renewals: Exchange[];
  /** The holder could rely on the lock until then: the end of its lease, or the moment it asked for the release. */
  heldUntilMs: number;
}

/** The input of `porcupine/main.go`. Times are whole microseconds. */
interface Operation {
  readonly kind: "acquire" | "renew" | "end";
  readonly token: number;
  readonly callUs: number;
  readonly returnUs: number;
}

/**
 * Asks Porcupine whether each lock behaved like a mutex with rising tokens.
 *
 * Refused and unanswered requests are left out, since nobody relies on them: a quorum protocol may refuse a free lock.
 *
 * @returns a description of each history that is not linearizable
 */
export function linearizabilityViolations(grants: readonly LockGrant[]): string[] {
  return [...Map.groupBy(grants, ({ name }) => name)].flatMap(([name, ofLock]) => {
    const history = JSON.stringify(ofLock.flatMap(operationsOf));
    const verdict = execFileSync(porcupineProgram, { input: history, encoding: "utf8" }).trim();
    return verdict === "Ok" ? [] : [`Porcupine's verdict on lock ${name} is ${verdict}: ${history}`];
  });
}

/** A grant may end at any time after its holder has stopped relying on it, so that operation never returns. */
function operationsOf({ acquired, heldUntilMs, renewals, token }: LockGrant): Operation[] {
  const microseconds = (ms: number) => Math.round(ms * 1_000);
  const exchanged = (kind: Operation["kind"], { answeredMs, sentMs }: Exchange): Operation => ({
    kind,
    token,
    callUs: microseconds(sentMs),
    returnUs: microseconds(answeredMs),
  });
  return [
    exchanged("acquire", acquired),
    ...renewals.map((renewal) => exchanged("renew", renewal)),
    { kind: "end", token, callUs: microseconds(heldUntilMs), returnUs: Number.MAX_SAFE_INTEGER },
  ];
}
