import { describe, expect, it } from "vitest";
import { rendezvousOrder } from "./rendezvous.ts";

const members = Array.from({ length: 20 }, (_, index) => `member-${index}`);

describe("rendezvousOrder", () => {
  it("is stable when members are reordered or removed", () => {
    const order = rendezvousOrder("a ", members);
    expect(rendezvousOrder("a ", members.toReversed())).toEqual(order);
    const [first = ""] = order;
    expect(
      rendezvousOrder(
        "a ",
        members.filter((member) => member !== first),
      ),
    ).toEqual(order.slice(1));
  });

  it("puts different members first for different keys", () => {
    const firsts = new Set(Array.from({ length: 100 }, (_, key) => rendezvousOrder(`${key} `, members)[0]));
    expect(firsts.size).toBeGreaterThan(15);
  });
});
