import type { Mesh } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { reservePin } from "../contract/index.ts";
import { Reservations } from "./reservations.ts";

const items = [
  { id: "held", state: "granted", holder: { userName: "mona" } },
  { id: "queued", state: "waiting", holder: { userName: "ada" } },
];
const mesh = {
  call: async () => ({ items }),
  userName: async () => "ada",
  names: { id: async (_kind: string, text: string) => text },
} as unknown as Mesh;

it.each([
  [false, "held"],
  [true, "queued"],
])(
  "with prefersQueue %s, resolves a pin that the user is queued for to the reservation %s",
  async (prefersQueue, id) => {
    const reservations = new Reservations({
      mesh,
      terminal: { note: () => undefined },
      prefersQueue,
    });
    expect(await reservations.find("kitchen/GPIO17")).toMatchObject({ id });
  },
);

it("says what to type if somebody else holds the pin that is to be set", async () => {
  const refusal = new MeshError("ALREADY_EXISTS", "Taken", { reason: "PIN_RESERVED" });
  const call = (procedure: unknown) =>
    procedure === reservePin ? Promise.reject(refusal) : Promise.resolve({ items });
  const reservations = new Reservations({
    mesh: { ...mesh, call } as Mesh,
    terminal: { note: () => undefined },
  });
  await expect(reservations.find("kitchen/GPIO17", { level: "high" })).rejects.toThrow(
    "To take it away: pictl pins release kitchen GPIO17 --force",
  );
});
