import type { Mesh } from "@pi-controller/cli-kit";
import { expect, it } from "vitest";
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
