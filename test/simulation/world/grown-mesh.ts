import type { Determinism } from "./determinism.ts";
import type { CardImage } from "./simulated-machine.ts";
import { START_MS, World } from "./world.ts";

/** Machines are switched on one by one, so that each finds a mesh, and then have time to synchronize. */
const SWITCHED_ON_WITHIN_MS = 20_000;
const GROWN_AFTER_MS = 60_000;
const BEFORE_MS = 1_800_000;

/** By the number of members. */
const grown = new Map<number, readonly CardImage[]>();

/**
 * The card images of a mesh that was founded, ran without faults until it converged, and then lost power. They depend only
 * on the number of members, not on the seed, and are made once per process.
 */
export async function grownMesh(members: number, determinism: Determinism): Promise<readonly CardImage[]> {
  const known = grown.get(members);
  if (known !== undefined) return known;
  const options = { seed: members, members, strangers: 0, conditions: {}, startMs: START_MS - BEFORE_MS };
  const { clock, machines } = await World.create(options, determinism);
  for (const [index, machine] of machines.entries()) {
    clock.setTimer(() => machine.start(), (index * SWITCHED_ON_WITHIN_MS) / machines.length);
  }
  await clock.advance(GROWN_AFTER_MS);
  for (const machine of machines) machine.powerOff();
  const images = machines.map((machine) => machine.image());
  grown.set(members, images);
  return images;
}
