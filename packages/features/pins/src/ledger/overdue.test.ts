import { describe, expect, it } from "vitest";
import { entryOf, idOf, ledgerOf } from "../testing/ledger.fixture.ts";
import { overdue } from "./overdue.ts";

describe("overdue", () => {
  it("ends a lease exactly at its expiry time", () => {
    const ledger = ledgerOf(entryOf(1, { state: "granted" }, { endsAtMs: 1_000 }));
    expect(overdue(ledger, 999.9)).toEqual({ ended: [], nextMs: 1_000 });
    expect(overdue(ledger, 1_000)).toEqual({ ended: [{ id: idOf(1), reason: "expired" }], nextMs: null });
  });

  it("never ends a reservation without a lease", () => {
    const ledger = ledgerOf(entryOf(1, { state: "granted" }), entryOf(2));
    expect(overdue(ledger, Number.MAX_SAFE_INTEGER)).toEqual({ ended: [], nextMs: null });
  });

  it("reports a queued request that timed out", () => {
    const ledger = ledgerOf(entryOf(1, {}, { endsAtMs: 500 }));
    expect(overdue(ledger, 500).ended).toEqual([{ id: idOf(1), reason: "gave up waiting" }]);
  });

  it("ends a reservation that was not written within its watchdog timeout", () => {
    const ledger = ledgerOf(
      entryOf(1, { state: "granted", watchdogMs: 200 }, { endsAtMs: 5_000, lastWriteMs: 1_000 }),
    );
    expect(overdue(ledger, 1_199)).toEqual({ ended: [], nextMs: 1_200 });
    expect(overdue(ledger, 1_200).ended).toEqual([{ id: idOf(1), reason: "watchdog" }]);
  });

  it("reports the earliest reason, even when it is checked late", () => {
    const times = { endsAtMs: 1_000, lastWriteMs: 900 };
    const ledger = ledgerOf(
      entryOf(1, { state: "granted", watchdogMs: 200 }, times),
      entryOf(2, { state: "granted", watchdogMs: 50 }, times),
    );
    expect(overdue(ledger, 9_000).ended).toEqual([
      { id: idOf(2), reason: "watchdog" },
      { id: idOf(1), reason: "expired" },
    ]);
  });

  it("does not apply the watchdog to a queued request", () => {
    const ledger = ledgerOf(entryOf(1, { watchdogMs: 200 }, { endsAtMs: 5_000 }));
    expect(overdue(ledger, 4_000)).toEqual({ ended: [], nextMs: 5_000 });
  });

  it("schedules the next check for the earliest deadline", () => {
    const ledger = ledgerOf(
      entryOf(1, { state: "granted" }, { endsAtMs: 100 }),
      entryOf(2, { state: "granted" }, { endsAtMs: 900 }),
      entryOf(3, {}, { endsAtMs: 300 }),
    );
    expect(overdue(ledger, 100).nextMs).toBe(300);
  });
});
