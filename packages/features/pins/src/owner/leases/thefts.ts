import type { OwnerParts } from "../parts.ts";
import { finishAll } from "./reservation-releaser.ts";

/** Ends the reservations that a thief may have made or driven. Their pins go to their safe states at once. */
export function endStolen(parts: OwnerParts): void {
  const { enqueue, registry, releaser, thefts } = parts;
  const stolen = registry
    .all()
    .filter(({ phase, record }) => phase !== "ended" && thefts?.covers(record) === true);
  if (stolen.length === 0) return;
  const ending = releaser.begin(stolen, "stolen", "owner");
  enqueue(() => finishAll(parts, [ending]));
}
