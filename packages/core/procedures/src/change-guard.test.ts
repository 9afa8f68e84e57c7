import { VirtualClock } from "@pi-controller/runtime/testing";
import { expect, it, vi } from "vitest";
import type { CallContext } from "./call-context.ts";
import { guardChange } from "./change-guard.ts";

type Definition = Parameters<typeof guardChange>[1];

function startCaller() {
  const clock = new VirtualClock();
  const caller = { hasLeft: false };
  const context = { timeoutMs: 1_000, isAbandoned: () => caller.hasLeft } as CallContext;
  const call = <T>(run: (context: CallContext) => Promise<T>, more: Partial<Definition> = {}) =>
    guardChange(clock, { effect: "write", ...more }, context, run);
  const waitThenBegin = async ({ beginChange }: CallContext) => {
    await clock.advance(1_001);
    beginChange?.();
  };
  return { call, caller, clock, waitThenBegin };
}

it("does not run a change whose caller has left", async () => {
  const { call, caller } = startCaller();
  const run = vi.fn(async () => {});
  caller.hasLeft = true;
  await expect(call(run)).rejects.toMatchObject({ code: "CANCELLED" });
  expect(run).not.toHaveBeenCalled();
});

it("refuses to begin a change whose caller left while it waited", async () => {
  const { call, caller } = startCaller();
  const changed = call(async ({ beginChange }) => {
    caller.hasLeft = true;
    beginChange?.();
  });
  await expect(changed).rejects.toMatchObject({ code: "CANCELLED" });
});

it("refuses to begin a change after its deadline, unless it has none", async () => {
  const { call, waitThenBegin } = startCaller();
  await expect(call(waitThenBegin)).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
  await call(waitThenBegin, { isUntimed: true });
});

it("finishes a change that has begun, including its nested calls", async () => {
  const { call, caller, clock, waitThenBegin } = startCaller();
  const changed = call((context) => {
    context.beginChange?.();
    caller.hasLeft = true;
    return guardChange(clock, { effect: "write" }, context, waitThenBegin);
  });
  await expect(changed).resolves.toBeUndefined();
});

it("lets the background work of a finished call go on", async () => {
  const { call, caller, waitThenBegin } = startCaller();
  const context = await call(async (given) => given);
  caller.hasLeft = true;
  await expect(waitThenBegin(context)).resolves.toBeUndefined();
});

it("runs an urgent call although its caller has left", async () => {
  const { call, caller, waitThenBegin } = startCaller();
  caller.hasLeft = true;
  await expect(call(waitThenBegin, { isUrgent: true })).resolves.toBeUndefined();
});
