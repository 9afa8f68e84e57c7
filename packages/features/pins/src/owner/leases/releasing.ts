import type { CallOrigin } from "@pi-controller/procedures";
import { type FencingToken, fieldError, MeshError, type ReservationId } from "@pi-controller/schema";
import type { Registry } from "../registry.ts";
import type { Reservation } from "../reservation.ts";
import { demandRight, isHolder, notHolder, staleToken } from "../writing/guard.ts";
import type { Endings } from "./endings.ts";

export interface ReleasingComponents {
  readonly registry: Registry;
  readonly endings: Endings;
  /** A pin has become free. */
  readonly onFreed: () => Promise<void>;
}

export interface ReleaseOptions {
  readonly token: FencingToken | undefined;
  readonly force: boolean;
}

/** As `PinOwner.release`; in the queue of changes. */
export async function release(
  { registry, endings, onFreed }: ReleasingComponents,
  id: ReservationId,
  options: ReleaseOptions,
  { requester, correlationId }: CallOrigin,
): Promise<void> {
  const reservation = registry.get(id);
  if (reservation === undefined) return;
  const { namespace, resource } = reservation.record;
  demandRight(requester, options.force ? "revoke" : "delete", namespace, id);
  if (!options.force) {
    const refusal = refusalOf(reservation, options.token, requester);
    if (refusal !== undefined) throw refusal;
  }
  const reason = options.force ? "forced" : "released";
  const ending = endings.begin([reservation], reason, requester.userName);
  const unsafe = await endings.finish(ending, { correlationId });
  await onFreed();
  if (unsafe.length === 0) return;
  const problem = reservation.pin.fault ?? "the hardware has a fault";
  throw new MeshError(
    "UNAVAILABLE",
    `${resource} is released, but not in its safe state yet: ${problem}. The node keeps trying`,
  );
}

/** Who gives up his place in line has no token yet, and needs none. */
function refusalOf(
  reservation: Reservation,
  token: FencingToken | undefined,
  requester: CallOrigin["requester"],
): MeshError | undefined {
  if (reservation.record.state === "granted") {
    if (token === undefined) {
      return fieldError("Invalid release: token", "token", "must be the token of the reservation");
    }
    if (token !== reservation.record.token) return staleToken(reservation);
  }
  return isHolder(reservation, requester) ? undefined : notHolder(reservation);
}
