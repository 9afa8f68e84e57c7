import { expect, it } from "vitest";
import type { PromiseReport, Snapshot } from "../protocol/messages.ts";
import { PromiseTable } from "../voter/promise-table.ts";
import { mergeSnapshots } from "./merge.ts";

const promise = (token: number, remainingMs: number, isRenewable = true): PromiseReport => ({
  name: "door",
  id: `lease-${token}`,
  holder: "",
  token,
  ttlMs: 10_000,
  remainingMs,
  isRenewable,
});
const snapshot = (parts: Partial<Snapshot>): Snapshot => ({
  highestToken: 0,
  recoveryMs: 0,
  promises: [],
  notes: [],
  ...parts,
});
const merged = (...promises: readonly (readonly PromiseReport[])[]) =>
  mergeSnapshots(
    promises.map((each) => snapshot({ promises: [...each] })),
    2,
  ).promises;

it("keeps a majority's lease renewable, despite a failed attempt with a higher token", () => {
  expect(merged([promise(1, 500)], [promise(2, 100)], [promise(1, 900)])).toEqual([promise(1, 900)]);
});

it("lets a lease without a majority block its lock, but not be renewed", () => {
  expect(merged([promise(1, 500)], [])).toEqual([promise(1, 500, false)]);
  expect(merged([promise(1, 500)], [promise(1, 500, false)])).toEqual([promise(1, 500, false)]);
});

it.each([
  ["one change", () => merged([promise(1, 500)], [promise(2, 100)])],
  ["two changes", () => merged(merged([promise(1, 500)], [promise(2, 100)]), [promise(1, 900)])],
])(
  "keeps a lock blocked if only one of several minority leases is released after %s of voters",
  (_, promises) => {
    for (const released of ["lease-1", "lease-2"]) {
      const table = new PromiseTable(2, promises(), 0);
      table.release("door", released);
      expect(table.grant("door", promise(3, 0), 99)).toBe(false);
      expect(table.grant("door", promise(3, 0), 1_000)).toBe(true);
    }
  },
);

it("stays in recovery until a majority of the voters has recovered", () => {
  const recovery = (...times: readonly number[]) =>
    mergeSnapshots(
      times.map((recoveryMs) => snapshot({ recoveryMs })),
      2,
    ).recoveryMs;
  expect([recovery(900, 0, 0), recovery(900, 0), recovery(900, 0, 300)]).toEqual([0, 900, 300]);
});

it("takes the highest token and the newest note", () => {
  const note = (text: string, ...version: [number, number, number]) => ({
    name: "door",
    text,
    version,
    keepMs: 1,
  });
  const snapshots = [
    snapshot({ highestToken: 9, notes: [note("new", 9, 2, 1)] }),
    snapshot({ highestToken: 7, notes: [note("old", 9, 1, 5)] }),
  ];
  expect(mergeSnapshots(snapshots, 2)).toMatchObject({ highestToken: 9, notes: [{ text: "new" }] });
});
