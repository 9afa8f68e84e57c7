import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { Idempotency, MAX_RESULT_BYTES } from "./idempotency.ts";

const contextOf = (userName: string, idempotencyKey?: string) => ({
  requester: { userName, userId: `user-${userName}`, refusal: () => undefined },
  correlationId: "test",
  idempotencyKey,
});

describe("repeated requests", () => {
  const make = () => {
    const clock = new VirtualClock();
    let runs = 0;
    const run = async () => ++runs;
    return { clock, run, idempotency: new Idempotency({ clock }) };
  };

  it("run once per user and key, and every time without a key", async () => {
    const { idempotency, run } = make();
    const results = [
      idempotency.once(contextOf("ada", "key-00001"), { a: 1, b: 2 }, run),
      idempotency.once(contextOf("ada", "key-00001"), { b: 2, a: 1 }, run),
      idempotency.once(contextOf("bob", "key-00001"), { a: 1, b: 2 }, run),
      idempotency.once(contextOf("ada"), { a: 1 }, run),
      idempotency.once(contextOf("ada"), { a: 1 }, run),
    ];
    expect(await Promise.all(results)).toEqual([1, 1, 2, 3, 4]);
  });

  it("are rejected if the key is reused with different input", async () => {
    const { idempotency, run } = make();
    await idempotency.once(contextOf("ada", "key-00001"), { a: 1 }, run);
    expect(() => idempotency.once(contextOf("ada", "key-00001"), { a: 2 }, run)).toThrow("Idempotency-Key");
  });

  it.each([
    ["was too large to keep", MAX_RESULT_BYTES],
    ["made room for a later one", MAX_RESULT_BYTES / 2],
  ])("do not run again if their result %s", async (_, bytes) => {
    const { idempotency, run } = make();
    const large = async () => "x".repeat(bytes);
    for (const key of ["key-00001", "key-00002"])
      expect(await idempotency.once(contextOf("ada", key), {}, large)).toHaveLength(bytes);
    const repeat = () => idempotency.once(contextOf("ada", "key-00001"), {}, run);
    await expect(repeat()).rejects.toMatchObject({ code: "ALREADY_EXISTS" });
    await expect(repeat()).rejects.toThrow("has already succeeded");
    expect(await run()).toBe(1);
  });

  it("succeed if the first had no result", async () => {
    const { idempotency } = make();
    const once = () => idempotency.once(contextOf("ada", "key-00001"), {}, async () => undefined);
    await once();
    await expect(once()).resolves.toBeUndefined();
  });

  it("run again if the result says that nothing was done", async () => {
    const { idempotency, run } = make();
    const once = () => idempotency.once(contextOf("ada", "key-00001"), {}, run, (count) => count > 1);
    // Concurrent requests still run only once.
    expect(await Promise.all([once(), once()])).toEqual([1, 1]);
    expect([await once(), await once()]).toEqual([2, 2]);
  });

  it("run again after a failure, or after ten minutes", async () => {
    const { idempotency, run, clock } = make();
    const fail = () => Promise.reject(new Error("no"));
    await expect(idempotency.once(contextOf("ada", "key-00001"), {}, fail)).rejects.toThrow("no");
    expect(await idempotency.once(contextOf("ada", "key-00001"), {}, run)).toBe(1);
    await clock.advance(599_999);
    expect(await idempotency.once(contextOf("ada", "key-00001"), {}, run)).toBe(1);
    await clock.advance(1);
    expect(await idempotency.once(contextOf("ada", "key-00001"), {}, run)).toBe(2);
  });
});
