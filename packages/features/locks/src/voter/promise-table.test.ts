import { expect, it } from "vitest";
import { PromiseTable } from "./promise-table.ts";

const terms = (token: number) => ({ id: `lease-${token}`, token, holder: "", ttlMs: 1_000 });

it("keeps a promise for longer than its holder counts on it", () => {
  const table = new PromiseTable(0, [], 0);
  table.grant("door", terms(1), 0);
  expect(table.grant("door", terms(2), 1_009)).toBe(false);
  expect(table.renew("door", "lease-1", 1_010)).toBeUndefined();
  expect(table.grant("door", terms(2), 1_010)).toBe(true);
});

it("ignores a request that its own release has overtaken", () => {
  const table = new PromiseTable(0, [], 0);
  table.release("door", "lease-1");
  expect(table.grant("door", terms(1), 0)).toBe(false);
});

it("ignores a request that its revocation has overtaken", () => {
  const table = new PromiseTable(0, [], 0);
  table.revoke("door", 7);
  expect(table.grant("door", terms(7), 0)).toBe(false);
});

it("adopts a lease only if it has granted none since its report", () => {
  const table = new PromiseTable(0, [], 0);
  const reported = table.highestToken("door");
  table.grant("door", terms(2), 0);
  table.release("door", "lease-2");
  expect(table.adopt("door", terms(1), reported, 0)).toBe(false);
});

it("refuses a used token after it has forgotten the lock's name", () => {
  const table = new PromiseTable(0, [], 0);
  table.grant("door", terms(7), 0);
  for (let index = 0; index < 5_000; index++) table.release(`other-${index}`, "lease");
  expect(table.grant("door", terms(6), 2_000)).toBe(false);
});
