import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it } from "vitest";
import { ClientLimits, MAX_CALLS_AT_ONCE } from "./client-limits.ts";

it("limits concurrent calls, and frees the slot of a failed call", async () => {
  const limits = new ClientLimits(new VirtualClock());
  const { promise, reject } = Promise.withResolvers<string>();
  const running = Promise.allSettled(
    Array.from({ length: MAX_CALLS_AT_ONCE }, () => limits.run("a", () => promise)),
  );
  await expect(limits.run("a", async () => "ran")).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  await expect(limits.run("b", async () => "ran")).resolves.toBe("ran");
  reject(new Error("Failed"));
  await running;
  await expect(limits.run("a", async () => "ran")).resolves.toBe("ran");
});
