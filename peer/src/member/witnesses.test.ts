import { describe, expect, it } from "vitest";
import { type WitnessFacts, witnessesOf } from "./witnesses.ts";

const facts: WitnessFacts = {
  self: "self",
  members: ["self", "one", "other"],
  connected: ["one", "other"],
  stateOf: () => "alive",
  apiUrlsOf: (node) => [`https://${node}:8080`],
  joinOrigins: ["https://pi-a.local:8080"],
};
const idsOf = (changed: Partial<WitnessFacts>) => witnessesOf({ ...facts, ...changed }).map(({ id }) => id);

describe("the members that a peer asks whether it was revoked", () => {
  it("are none if it is connected to all members, or is the only one", () => {
    expect(idsOf({})).toEqual([]);
    expect(idsOf({ members: ["self"], connected: [] })).toEqual([]);
  });

  it("exclude live members that it is not connected to, as in a large mesh", () => {
    expect(idsOf({ connected: ["one"] })).toEqual([]);
  });

  it("are those that are not known to be alive", () => {
    for (const state of ["suspect", "dead", "left", "unknown", undefined] as const) {
      expect(idsOf({ connected: ["one"], stateOf: () => state })).toEqual(["other"]);
    }
  });

  it("are all members and join addresses if it has no connections", () => {
    expect(witnessesOf({ ...facts, connected: [] })).toEqual([
      { id: "one", origins: ["https://one:8080"] },
      { id: "other", origins: ["https://other:8080"] },
      { id: "https://pi-a.local:8080", origins: ["https://pi-a.local:8080"] },
    ]);
  });
});
