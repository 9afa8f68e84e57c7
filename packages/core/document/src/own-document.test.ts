import { describe, expect, onTestFinished, test, vi } from "vitest";
import { SharedDocument } from "./content/shared-document.ts";
import { wantsReplacement } from "./own-document.ts";
import { Fixture, putOwn } from "./testing/documents-fixture.ts";

const options = { overheadFraction: 0.2, overheadBytes: 1000 };

describe("a document", () => {
  test("is replaced when its tombstones exceed the allowed share of its content", () => {
    expect(wantsReplacement({ encodedBytes: 12_001, freshBytes: 10_000 }, options)).toBe(true);
    expect(wantsReplacement({ encodedBytes: 12_000, freshBytes: 10_000 }, options)).toBe(false);
  });

  test("is not replaced to save only a few bytes", () => {
    expect(wantsReplacement({ encodedBytes: 1002, freshBytes: 2 }, options)).toBe(false);
    expect(wantsReplacement({ encodedBytes: 1003, freshBytes: 2 }, options)).toBe(true);
  });
});

test("a node with 400 records lists them only once in 100 writes to measure its document", async () => {
  const fixture = new Fixture();
  const peer = await fixture.add("a");
  await fixture.finish(Promise.all(Array.from({ length: 400 }, (_, n) => putOwn(peer, `r${n}`, n))));
  const records = vi.spyOn(SharedDocument.prototype, "records");
  onTestFinished(() => records.mockRestore());
  for (let n = 1; n <= 100; n++) await fixture.finish(putOwn(peer, "r0", n));
  expect(records).toHaveBeenCalledOnce();
});
