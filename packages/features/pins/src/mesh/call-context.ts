import type { GpioChange } from "@pi-controller/hardware/schemas";
import type { CallContext, Requester } from "@pi-controller/procedures";
import type { Clock } from "@pi-controller/runtime";
import { type Access, MeshError } from "@pi-controller/schema";
import type { ChangeQuery } from "../use-cases.ts";

export function withTimeout(context: CallContext, timeoutMs: number): CallContext {
  return { ...context, timeoutMs: Math.min(context.timeoutMs, timeoutMs) };
}

/** Returns contexts that share one deadline, for a request with several steps. */
export function remaining(context: CallContext, clock: Pick<Clock, "monotonic">): () => CallContext {
  const untilMs = clock.monotonic() + context.timeoutMs;
  return () => {
    const leftMs = untilMs - clock.monotonic();
    if (leftMs <= 0) throw new MeshError("DEADLINE_EXCEEDED", `Timed out after ${context.timeoutMs} ms`);
    return withTimeout(context, leftMs);
  };
}

/** Memoises the access check per namespace (null: all), since a list has many reservations but few tenants. */
export function mayIn(
  requester: Requester,
  access: Pick<Access, "verb" | "resource">,
): (namespace: string | null) => boolean {
  const known = new Map<string | null, boolean>();
  return (namespace) => {
    let answer = known.get(namespace);
    if (answer === undefined) {
      answer = requester.refusal(namespace === null ? access : { ...access, namespace }) === undefined;
      known.set(namespace, answer);
    }
    return answer;
  };
}

/**
 * Selects the changes that match the query and that the requester may watch; omitted fields match everything. An
 * unreserved pin has no tenant, so only users who may watch all tenants see it.
 */
export function wantedChanges(
  { namespace, id }: Pick<ChangeQuery, "id" | "namespace">,
  requester: Requester,
): (change: GpioChange) => boolean {
  const followed = id === undefined ? undefined : new Set(id);
  const mayWatch = mayIn(requester, { verb: "watch", resource: "gpio" });
  return (change) => {
    if (namespace !== undefined && change.namespace !== namespace) return false;
    if (followed !== undefined && (change.reservation === null || !followed.has(change.reservation)))
      return false;
    return mayWatch(change.namespace);
  };
}
