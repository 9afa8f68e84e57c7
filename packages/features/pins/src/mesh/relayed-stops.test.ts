// A mesh-wide stop as the first request after a cut, on links so slow that a circuit takes longer than the stop waits.
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { type GpioMesh, nodeIdOf, startGpioMesh } from "../testing/gpio-mesh.ts";
import { contextOf } from "../testing/test-users.ts";
import { repeatStop } from "./owner-procedures.ts";

let mesh: GpioMesh;

beforeEach(async () => {
  mesh = await startGpioMesh({ nodes: 3, hasRelays: true });
  mesh.hub.links.except({ to: nodeIdOf(1), bothWays: true }, { latencyMs: 150 });
  mesh.hub.cutOneWay(nodeIdOf(0), nodeIdOf(2));
  mesh.hub.cutOneWay(nodeIdOf(2), nodeIdOf(0));
});
afterEach(() => mesh.dispose());

const stopAll = () => mesh.finish(mesh.peer(0).gpio.stop(null, { reason: "smoke" }, contextOf()));
const stopsAt = (index: number) => mesh.peer(index).gpio.stops(contextOf()).mesh;

it("delivers a stop that missed its deadline once the circuit is open", async () => {
  // Keeps the mesh document from carrying the stop.
  for (const index of [0, 1]) mesh.stallDisk(index, 60_000);
  expect((await stopAll()).unconfirmed).toEqual([nodeIdOf(2)]);
  expect(stopsAt(2)).toEqual([]);
  await mesh.run(10_000);
  expect(stopsAt(2)).toMatchObject([{ reason: "smoke" }]);
});

it("no longer repeats a stop that has been cleared", async () => {
  expect((await stopAll()).unconfirmed).toEqual([nodeIdOf(2)]);
  await mesh.finish(mesh.peer(0).gpio.clear(null, contextOf()));
  const call = vi.spyOn(mesh.peer(0).procedures, "call");
  await mesh.run(30_000);
  expect(call.mock.calls.map(([definition]) => definition)).not.toContain(repeatStop);
  expect([0, 1, 2].flatMap(stopsAt)).toEqual([]);
});

/** Makes the first peer's calls to another one pass `gate`, which may delay or refuse them. */
function gateCalls(index: number, gate: () => Promise<void>): void {
  const { procedures } = mesh.peer(0);
  const call = procedures.call.bind(procedures);
  vi.spyOn(procedures, "call").mockImplementation(async (definition, input, context) => {
    if ((input as { readonly node?: string }).node === nodeIdOf(index)) await gate();
    return call(definition, input, context);
  });
}

const unreachable = () => Promise.reject(new MeshError("UNAVAILABLE", "No route to the node"));

it("still repeats a stop after the node was unreachable for five seconds", async () => {
  for (const index of [0, 1]) mesh.stallDisk(index, 60_000);
  const gate = vi.fn<() => Promise<void>>(unreachable);
  gateCalls(2, gate);
  await stopAll();
  await mesh.run(5_000);
  gate.mockResolvedValue();
  await mesh.run(15_000);
  expect(stopsAt(2)).toMatchObject([{ reason: "smoke" }]);
});

it("ignores a repeat that arrives after its stop was cleared", async () => {
  const arrival = Promise.withResolvers<void>();
  gateCalls(1, vi.fn(() => arrival.promise).mockImplementationOnce(unreachable));
  await stopAll();
  await mesh.run(5_000);
  await mesh.finish(mesh.peer(1).gpio.clear(null, contextOf()));
  const earlier = mesh.peer(1).events.length;
  arrival.resolve();
  await mesh.run(20_000);
  expect(mesh.peer(1).events.slice(earlier)).toEqual([]);
});
