import { expect, it } from "vitest";
import { TestMesh } from "../testing/test-mesh.ts";

// With lost replies, a proposer often fails after its set was chosen, and the others must then take that set.
it.each([1, 2, 3, 4, 5, 6])("agrees on one first set among competing proposers (seed %i)", async (seed) => {
  const links = { latencySpreadMs: 1, lossFraction: 0.1, reorderFraction: 0.5, reorderDelayMs: 300 };
  const mesh = new TestMesh(3, { seed, links });
  await mesh.run(Promise.allSettled([...mesh.machines.keys()].map((id) => mesh.at(id).leases.read())));
  const changes = mesh.events.filter(({ type }) => type === "lock.voters.changed");
  const published = [...mesh.machines.values()].flatMap(({ sets }) => [...sets.keys()]);
  expect(changes.length).toBeGreaterThan(0);
  expect(new Set(published).size).toBe(1);
});
