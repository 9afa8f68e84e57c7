import type { OwnerParts } from "../parts.ts";
import type { Reservation } from "../reservation.ts";

/**
 * Makes the pin of a grant what its holder reserved, or leaves it safe while an emergency stop stands.
 *
 * @returns whether its holder may write now; not when it ended meanwhile, is not safe, or is of another board
 * @throws MeshError as the drivers
 */
export async function bringUp(
  { pins, safety, stops }: Pick<OwnerParts, "pins" | "safety" | "stops">,
  reservation: Reservation,
): Promise<boolean> {
  if (!reservation.ownsHardware) return false;
  await pins.makeWay(reservation);
  // From here to the call of the driver nothing is awaited: no stop and no end comes in between.
  if (reservation.phase !== "setting-up") return false;
  const { desired, keep, stopped = false } = reservation.record;
  const isStopped = stops.current !== undefined || stops.wasMissed || (stopped && desired === null);
  if (reservation.isDriven && isStopped) {
    const unsafe = await safety.makeSafe([reservation], "stopped");
    if (unsafe.length > 0) return false;
  } else {
    await pins.setUp(reservation, keep ? desired : null);
  }
  // It may have ended while the hardware was busy.
  if ((reservation.phase as string) === "ended") return false;
  reservation.phase = "held";
  return true;
}
