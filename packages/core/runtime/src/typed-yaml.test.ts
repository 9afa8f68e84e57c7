import { describe, expect, it } from "vitest";
import { cpuTimeMs } from "./testing/index.ts";
import { parseTypedYaml, plainValue } from "./typed-yaml.ts";

function read(text: string): unknown {
  const { problems, root } = parseTypedYaml(text, ["maxOn"]);
  return root === undefined
    ? problems.map(({ line, message }) => `${line}: ${message}`).join()
    : plainValue(root);
}

describe("merge keys", () => {
  const ANCHORS = "x-a: &a { x: 1, y: 1 }\n.b: &b { x: 2, z: 2 }\n";

  it.each([
    ["prefer a key above them", "x: 0\n<<: *a", { x: 0, y: 1 }],
    ["prefer a key below them", "<<: *a\nx: 0", { x: 0, y: 1 }],
    ["prefer the earlier of two sources", "<<: [*b, *a]", { x: 2, y: 1, z: 2 }],
    ["prefer another spelling of a known key", "<<: { maxOn: 1h }\nmax-on: 2h", { "max-on": "2h" }],
    ["can be nested", "x-c: &c { <<: *a, y: 3 }\n<<: *c", { x: 1, y: 3 }],
  ])("%s", (_title, text, expected) => {
    expect(read(ANCHORS + text)).toEqual(expected);
  });

  it.each([
    ["<<: *missing", "3: must merge a map"],
    ["<<: *a\n<<: *b", "4: has a second merge key"],
  ])("are refused in %j", (text, message) => {
    expect(read(ANCHORS + text)).toContain(message);
  });
});

it("reads a decimal comma between braces", () => {
  expect(read("{ target: -21,5, list: [1,5], next: 2 }")).toEqual({ target: "-21,5", list: [1, 5], next: 2 });
});

it("ignores empty documents", () => {
  expect(read("---\n# nothing\n---\na: 1\n---\n")).toEqual({ a: 1 });
});

it("refuses a second document, but still gives the first one's keys", () => {
  const { problems, topKeys } = parseTypedYaml("a: 1\n---\nb: 2\n", []);
  expect({ problems, topKeys }).toMatchObject({ problems: [{ line: 2 }], topKeys: ["a"] });
});

describe("limits", () => {
  const levels = Array.from({ length: 30 }, (_, n) => `a${n + 1}: &a${n + 1} [${`*a${n},`.repeat(10)}]`);

  it.each([
    ["aliases of aliases", `a0: &a0 [1]\n${levels.join("\n")}`, "has aliases that add more than"],
    ["nested brackets", "[".repeat(100_000), "is nested more than 64 levels deep"],
    ["nested lists", "- ".repeat(100_000), "is nested more than 64 levels deep"],
    ["countless values", `[${"1,".repeat(200_000)}]`, "YAML tokens"],
  ])("refuse %s", (_title, text, message) => {
    expect(read(text)).toContain(message);
  });

  it("keep the time for a long file linear", async () => {
    const timeFor = (lines: number) =>
      cpuTimeMs(() => void read("- { name: probe, gpio: 4 }\n".repeat(lines)));
    const shortMs = await timeFor(500);
    expect(await timeFor(4_000)).toBeLessThan(shortMs * 24);
  });
});
