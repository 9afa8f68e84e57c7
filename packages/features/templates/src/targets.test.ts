import { describe, expect, it } from "vitest";
import { follows, labelsToSign, type NodeLabels } from "./targets.ts";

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
    ["leaves another value than the token's alone", node({ room: "attic" }, LAB), []],
  ])("%s", (_title, labels, expected) => {
    expect(labelsToSign(LAB, labels, false)).toEqual(expected);
  });

  it("signs another value as a removal if the node still follows the template", () => {
    expect(labelsToSign(LAB, node({ room: "attic" }), true)).toEqual([["room", null]]);
  });
});
