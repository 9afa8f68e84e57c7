import { expect, it } from "vitest";
import { type Connected, Reservations } from "./reservations.ts";

const items = [
  { id: "held", state: "granted", holder: { userName: "mona" } },
  { id: "queued", state: "waiting", holder: { userName: "ada" } },
];
const client = { gpio: { list: async () => ({ items }) } } as unknown as Connected["client"];

it.each([
  [false, "held"],
  [true, "queued"],
])(
  "with prefersQueue %s, a pin that the user waits for means the reservation %s",
  async (prefersQueue, id) => {
    const reservations = new Reservations({
      connected: async () => ({ client, userName: "ada" }),
      names: { id: async (_kind, text) => text },
      terminal: { note: () => undefined },
      prefersQueue,
    });
    expect(await reservations.find("kitchen/GPIO17")).toMatchObject({ id });
  },
);
