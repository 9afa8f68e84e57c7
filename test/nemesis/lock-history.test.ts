import { describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type LockGrant, linearizabilityViolations } from "./lock-history.ts";

/** A grant that is answered after 10 ms and lasts 100 ms. */
function grant(token: number, sentMs: number, change: Partial<LockGrant> = {}): LockGrant {
  const acquired = { sentMs, answeredMs: sentMs + 10 };
  return { name: "door", token, acquired, renewals: [], heldUntilMs: sentMs + 100, ...change };
}

const ILLEGAL = [expect.stringContaining("lock door is Illegal")];

describe.skipIf(skipWithout(capabilities.porcupine))("the linearizability check of lock histories", () => {
  it("accepts holders that take turns, even if a request overlaps the previous lease", () => {
    const first = grant(1, 0, { renewals: [{ sentMs: 50, answeredMs: 60 }], heldUntilMs: 150 });
    const otherLock = grant(1, 20, { name: "window" });
    expect(linearizabilityViolations([first, grant(7, 145), otherLock])).toEqual([]);
  });

  it("accepts a grant whose response arrives after the next holder's", () => {
    const delayed = grant(1, 0, { acquired: { sentMs: 0, answeredMs: 500 } });
    expect(linearizabilityViolations([grant(2, 200), delayed])).toEqual([]);
  });

  it("rejects two holders at once", () => {
    expect(linearizabilityViolations([grant(1, 0), grant(2, 80)])).toEqual(ILLEGAL);
  });

  it.each([1, 2])("rejects token %i after token 2", (token) => {
    expect(linearizabilityViolations([grant(2, 0), grant(token, 200)])).toEqual(ILLEGAL);
  });

  it("rejects a renewal after somebody else has held the lock", () => {
    const revived = grant(1, 0, { renewals: [{ sentMs: 400, answeredMs: 410 }] });
    expect(linearizabilityViolations([revived, grant(2, 200)])).toEqual(ILLEGAL);
  });
});
