import { expect, it } from "vitest";
import { changesOf } from "./changes.ts";

const changelog = `# Changelog

## Unreleased

- Not yet.

## 1.3.0 (March)

### Pins

- **[Replace](docs/a.md#b)** the \`root\`,
  and wait.
  - Nested.

## 1.2.0

- One.
- ${"Two. ".repeat(50)}
`;

it("gives each version's section without markup", () => {
  expect(changesOf(changelog, () => true)).toEqual([
    { version: "1.3.0", text: "Pins\n\n- Replace the `root`, and wait.\n  - Nested." },
    { version: "1.2.0", text: expect.stringMatching(/^- One\.\n- Two\./) },
  ]);
});

it("cuts the oldest text that does not fit, and says so", () => {
  const changes = changesOf(changelog, (some) => JSON.stringify(some).length < 250);
  expect(changes.at(-1)).toEqual({
    version: "1.2.0",
    text: "- One.\n\nThe changelog in the manual has the rest.",
  });
});
