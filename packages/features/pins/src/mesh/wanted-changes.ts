import type { Requester } from "@pi-controller/procedures";
import type { GpioChange, ReservationId } from "@pi-controller/schema";

/** What somebody wants to hear of; what is left out narrows nothing. */
export interface ChangeFilter {
  readonly namespace?: string | undefined;
  readonly id?: readonly ReservationId[] | undefined;
}

/**
 * Which changes somebody hears of: those that they asked for and may watch. A pin that nobody holds belongs to no tenant:
 * only who may watch all of them sees it.
 */
export function wantedChanges(
  { namespace, id }: ChangeFilter,
  requester: Requester,
): (change: GpioChange) => boolean {
  const followed = id === undefined ? undefined : new Set(id);
  const mayWatch = new Map<string | null, boolean>();
  return (change) => {
    if (namespace !== undefined && change.namespace !== namespace) return false;
    if (followed !== undefined && (change.reservation === null || !followed.has(change.reservation)))
      return false;
    const known = mayWatch.get(change.namespace);
    if (known !== undefined) return known;
    const scope = change.namespace === null ? {} : { namespace: change.namespace };
    const allowed = requester.refusal({ verb: "watch", resource: "gpio", ...scope }) === undefined;
    mayWatch.set(change.namespace, allowed);
    return allowed;
  };
}
