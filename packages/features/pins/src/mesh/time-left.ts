import type { CallContext } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** The same context with less time. */
export function withTimeout(context: CallContext, timeoutMs: number): CallContext {
  return { ...context, timeoutMs: Math.min(context.timeoutMs, timeoutMs) };
}

/** Hands out what is left of the time of one request that takes several steps. */
export function remaining(context: CallContext, clock: Pick<Clock, "monotonic">): () => CallContext {
  const untilMs = clock.monotonic() + context.timeoutMs;
  return () => {
    const leftMs = untilMs - clock.monotonic();
    if (leftMs <= 0) throw new MeshError("DEADLINE_EXCEEDED", `Not done within ${context.timeoutMs} ms`);
    return withTimeout(context, leftMs);
  };
}
