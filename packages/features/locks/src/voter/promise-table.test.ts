import { expect, it } from "vitest";
import { PromiseTable } from "./promise-table.ts";

const terms = (token: number) => ({ id: `lease-${token}`, token, holder: "", ttlMs: 1_000 });

it("keeps a promise slightly longer than the lease's TTL", () => {
  const table = new PromiseTable(0, [], 0);
  table.grant("door", terms(1), 0);
  expect(table.grant("door", terms(2), 1_009)).toBe(false);
  expect(table.renew("door", "lease-1", 1_010)).toBeUndefined();
  expect(table.grant("door", terms(2), 1_010)).toBe(true);
});

it("ignores a request that arrives after its own release", () => {
  const table = new PromiseTable(0, [], 0);
  table.release("door", "lease-1");
  expect(table.grant("door", terms(1), 0)).toBe(false);
});

it("ignores a request that arrives after its revocation", () => {
  const table = new PromiseTable(0, [], 0);
  table.revoke("door", 7);
  expect(table.grant("door", terms(7), 0)).toBe(false);
});

it("does not adopt a lease if it has granted another since its report", () => {
  const table = new PromiseTable(0, [], 0);
  const reported = table.highestToken("door");
  table.grant("door", terms(2), 0);
  table.release("door", "lease-2");
  expect(table.adopt("door", terms(1), reported, 0)).toBe(false);
});

it("rejects an old token even after the lock's entry has been evicted", () => {
  const table = new PromiseTable(0, [], 0);
  table.grant("door", terms(7), 0);
  for (let index = 0; index < 5_000; index++) table.release(`other-${index}`, "lease");
  expect(table.grant("door", terms(6), 2_000)).toBe(false);
});
