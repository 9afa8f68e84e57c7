import type { Mesh } from "@pi-controller/cli-kit";
import { MAX_BATCH_SAVES, saveBatch } from "@pi-controller/devices/contract";
import { MeshError } from "@pi-controller/schema";
import { NEEDS_PENDING } from "@pi-controller/schema/save-pending";
import { expect, it } from "vitest";
import { createMesh } from "./testing/test-mesh.ts";

function numbers(count: number): string {
  const lines = Array.from(
    { length: count },
    (_, index) => `  - { name: n${index}, node: pi-a, kind: number }\n`,
  );
  return `devices:\n${lines.join("")}`;
}

/** @returns the errors that have been thrown */
function refuse(
  mesh: Mesh,
  errorFor: (procedure: string, input: Readonly<Record<string, unknown>>) => MeshError | false,
): MeshError[] {
  const original = { ...mesh };
  const thrown: MeshError[] = [];
  const call: Mesh["call"] = async (definition, input) => {
    const error = errorFor(definition.name, input);
    if (error === false) return original.call(definition, input);
    thrown.push(error);
    throw error;
  };
  Object.assign(mesh, { call });
  return thrown;
}

it("splits a large file into batches of a bounded size", async () => {
  const { apply, batches } = createMesh();
  await apply(numbers(MAX_BATCH_SAVES + 2));
  expect(batches.map(({ length }) => length)).toEqual([MAX_BATCH_SAVES, 2]);
});

it("keeps devices, blocks and other rules in separate batches", async () => {
  const { apply, batches } = createMesh();
  await apply(`${numbers(1)}
  - { name: double, node: pi-a, kind: sensor, formula: n0 * 2 }
  - { name: pump, node: pi-a, kind: switch, gpio: 17 }
  - { name: fan, node: pi-a, kind: switch, gpio: 18 }
rules:
  - { name: air, while: { device: n0, above: 5 }, keep: [{ device: fan, value: on }] }
  - { name: water, while: { device: n0, above: 5 }, keep: [{ device: pump, value: on }] }
  - { name: dry, while: { device: n0, below: 1 }, block: [pump] }
  - { name: cold, while: { device: n0, below: 2 }, block: [pump] }
`);
  expect(batches).toEqual([
    ["n0", "pump", "fan"],
    ["dry", "cold"],
    ["air", "water"],
  ]);
});

it("does not save the MQTT devices of different nodes at the same time", async () => {
  const { apply, batches } = createMesh();
  await apply(`devices:
  - { name: a1, node: pi-a, kind: switch, mqtt: { tasmota: one } }
  - { name: a2, node: pi-a, kind: switch, mqtt: { tasmota: two } }
  - { name: b1, node: pi-b, kind: switch, mqtt: { tasmota: three } }
`);
  expect(batches).toEqual([["a1", "a2"]]);
});

it("names the failed save of a batch, and counts the others as made", async () => {
  const { apply, mesh } = createMesh();
  refuse(mesh, (_, { name }) => name === "n1" && new MeshError("PERMISSION_DENIED", "Not allowed"));
  await expect(apply(numbers(MAX_BATCH_SAVES + 2))).rejects.toMatchObject({
    code: "PERMISSION_DENIED",
    message: expect.stringContaining(
      `Could not create device n1 (line 3): Not allowed\nMade ${MAX_BATCH_SAVES - 1} of`,
    ),
  });
});

it("asks for a pending change only for the save whose node is down", async () => {
  const { apply, mesh, stored } = createMesh();
  const down = new MeshError("UNAVAILABLE", "pi-a is down", NEEDS_PENDING);
  refuse(mesh, (_, { allowPending, name }) => name === "n1" && allowPending !== true && down);
  await apply(numbers(2));
  expect(Array.from(stored.devices.values(), ({ allowPending }) => allowPending)).toEqual([undefined, true]);
});

it.each(["INVALID_ARGUMENT", "PERMISSION_DENIED"] as const)(
  "saves one by one after a batch is refused with %s",
  async (code) => {
    const { apply, mesh, writes } = createMesh();
    const refusals = refuse(
      mesh,
      (procedure) => procedure === saveBatch.name && new MeshError(code, "Refused"),
    );
    await apply(numbers(MAX_BATCH_SAVES + 2));
    expect([refusals.length, writes.length]).toEqual([1, MAX_BATCH_SAVES + 2]);
  },
);

it("sends nothing more after a batch has got no answer", async () => {
  const { apply, mesh, writes } = createMesh();
  refuse(mesh, (procedure) => procedure === saveBatch.name && new MeshError("UNAVAILABLE", "No answer"));
  await expect(apply(numbers(MAX_BATCH_SAVES + 1))).rejects.toThrow(
    /other items: No answer\nMade at least 0 of/,
  );
  expect(writes).toEqual([]);
});
