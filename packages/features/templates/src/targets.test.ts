import { describe, expect, it } from "vitest";
import { follows, labelsToSign, type NodeLabels, verdictOn } from "./targets.ts";

const LAB = { room: "lab" };

function node(listed = {}, first = {}, signed: Record<string, string | null> = {}): NodeLabels {
  return { listed, first, signed: (key) => signed[key] };
}

describe("a node that does not follow a template yet", () => {
  it.each([
    ["starts with its token's label", node(LAB, LAB), true],
    ["starts with a signed label", node(LAB, {}, LAB), true],
    ["ignores a label that is only in the roster", node(LAB), false],
    ["ignores a token's label that the roster no longer has", node({}, LAB), false],
    ["ignores a token's label that a user has removed", node(LAB, LAB, { room: null }), false],
  ])("%s", (_title, labels, expected) => {
    expect(follows(LAB, labels, undefined)).toBe(expected);
  });
});

describe("a label that an app asks for", () => {
  it.each([
    ["is given by a token", node({}, LAB), "lab", true],
    ["is given by a signature, with any value", node({}, {}, LAB), undefined, true],
    ["is not given by the roster", node(LAB), "lab", undefined],
    ["is not given by a token with another value", node({}, LAB), "hall", undefined],
    ["is taken away by a signed removal", node(LAB, LAB, { room: null }), undefined, false],
    ["is taken away by another signed value", node(LAB, LAB, { room: "hall" }), "lab", false],
  ])("%s", (_title, labels, value, expected) => {
    expect(verdictOn(labels, "room", value)).toBe(expected);
  });
});

describe("a node that follows a template", () => {
  it.each([
    ["goes on if the label is only missing from the roster", node({}, LAB), true],
    ["goes on if its token has lost the label", node(LAB), true],
    ["stops after a signed removal, whatever the roster says", node(LAB, LAB, { room: null }), false],
    ["stops after a signed change of the value", node(LAB, LAB, { room: "attic" }), false],
  ])("%s", (_title, labels, expected) => {
    expect(follows(LAB, labels, LAB)).toBe(expected);
  });

  it("stops if the template asks for a label that it lacks", () => {
    expect(follows({ ...LAB, row: "2" }, node(LAB, LAB), LAB)).toBe(false);
  });
});

describe("saving a template", () => {
  it.each([
    ["signs a label that is only in the roster", node(LAB), [["room", "lab"]]],
    ["signs nothing for a token's label", node(LAB, LAB), []],
    ["signs nothing for an unrelated node", node({ room: "attic" }), []],
    ["signs another value as a removal", node({ room: "attic" }, LAB), [["room", null]]],
  ])("%s", (_title, labels, expected) => {
    expect(labelsToSign(LAB, labels, false)).toEqual(expected);
  });
});
