import { describe, expect, it } from "vitest";
import { Fixture } from "./testing/nodes.fixture.ts";

/** After this time, a new peer that finds no others has added itself to the roster. */
const ALONE_MS = 7_500;

async function meshOfOne() {
  const fixture = new Fixture();
  return { fixture, one: await fixture.add("peer-aaaa1", { name: "pi-0" }) };
}

describe("the labels of a join token and a card", () => {
  const ID = "peer-new";
  const wish = { ownName: "raspberrypi", addresses: [] };

  it("lists the token's before the node has started", async () => {
    const { fixture, one } = await meshOfOne();
    fixture.members.admit(ID);
    await fixture.finish(one.nodes.admit(ID, { ...wish, tokenLabels: { room: "Lab 2" } }));
    expect(one.nodes.get(ID).value).toMatchObject({
      labels: { room: "Lab-2" },
      labelTexts: { room: "Lab 2" },
    });
  });

  it.each(["a", "b", "c", "d"])(
    "keeps both if the node adds itself before it gets the roster (%s)",
    async (letter) => {
      const { fixture, one } = await meshOfOne();
      await fixture.run(ALONE_MS);
      const id = `peer-late-${letter}`;
      fixture.members.admit(id);
      await fixture.finish(one.nodes.admit(id, { ...wish, tokenLabels: { room: "lab" } }));
      await fixture.add(id, { firstLabels: { room: "lab", row: "2" } });
      await fixture.run(ALONE_MS);
      await fixture.connectAll();
      expect(one.nodes.get(id).value.labels).toEqual({ room: "lab", row: "2" });
    },
  );
});
