import { expect, test, vi } from "vitest";
import { Fixture, put, thingsOf } from "../testing/documents-fixture.ts";
import * as compat from "./broadcast-parts.ts";

const { broadcastParts } = compat;

test.each([
  ["reads all parts of a broadcast", undefined],
  ["reads only the first part, like release 0.3.0,", 1],
])("a peer that %s gets the edits of hot keys at once", async (_, partCount) => {
  const sent: Uint8Array[][] = [];
  using _spy = vi.spyOn(compat, "broadcastParts").mockImplementation((update) => {
    sent.push(broadcastParts(update));
    return broadcastParts(update).slice(0, partCount);
  });
  const fixture = new Fixture();
  const [one, other] = [await fixture.add("a"), await fixture.add("b")];
  await fixture.connectAll();
  await fixture.run(5_000);
  for (let n = 0; n < 50; n++) {
    await fixture.finish(put(one, `thing-${n % 2}`, n));
    expect(thingsOf(other)).toEqual(thingsOf(one));
  }
  expect(sent.at(-1)).toHaveLength(2);
  expect(other.log).toEqual([]);
});
