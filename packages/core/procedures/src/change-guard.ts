import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { CallContext } from "./call-context.ts";
import type { ProcedureDefinition } from "./procedure.ts";

/**
 * Runs a call with a `beginChange` in its context, so that a change does not start after its caller has given up. Nested calls
 * share the outer one's. An urgent call, such as an emergency stop, always takes effect.
 *
 * @throws as `run`; MeshError CANCELLED if the caller has left already
 */
export async function guardChange<T>(
  clock: Pick<Clock, "monotonic">,
  { effect, isUntimed, isUrgent }: Pick<ProcedureDefinition, "effect" | "isUntimed" | "isUrgent">,
  context: CallContext,
  run: (context: CallContext) => Promise<T>,
): Promise<T> {
  if (isUrgent === true) return run({ ...context, beginChange() {} });
  if (effect === "read" || context.beginChange !== undefined) return run(context);
  const deadlineMs = isUntimed === true ? Infinity : clock.monotonic() + context.timeoutMs;
  let hasBegun = false;
  const expectCaller = () => {
    if (context.isAbandoned?.() === true)
      throw new MeshError("CANCELLED", "The request was cancelled before the change began");
  };
  const beginChange = () => {
    if (hasBegun) return;
    expectCaller();
    if (clock.monotonic() > deadlineMs)
      throw new MeshError("DEADLINE_EXCEEDED", "The request timed out before the change began");
    hasBegun = true;
  };
  expectCaller();
  const output = await run({ ...context, beginChange });
  // Work that the call has left running in the background was accepted, and outlives its caller.
  hasBegun = true;
  return output;
}
