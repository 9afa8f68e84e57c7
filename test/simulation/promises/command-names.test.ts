// Features: all
// Whatever tells people to run a command names one that pictl's help lists.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { allCommands, leadingNouns, shownCommands } from "../../../packages/cli/src/tree/tree.ts";
import { repositoryRoot } from "../../../scripts/processes.ts";
import { pagesOfManual } from "../../support/examples.ts";

/** The first words of commands, and the nouns of procedures, which a text may mistake for them. */
const nouns = new Set(
  allCommands.flatMap(({ name, procedure = "" }) => [name.split(" ")[0], procedure.split(".")[0]]),
);

/** Whether the words begin with a visible command, or are a visible noun. */
function isVisible(words: string): boolean {
  const [first, second] = words.split(" ");
  if (first === "help") return true;
  if (first === "get") return second === undefined || leadingNouns([second], shownCommands).length > 0;
  return shownCommands.some(({ name }) => `${words} `.startsWith(`${name} `) || name.startsWith(`${words} `));
}

function wrongMentions(text: string, isMarkdown = true): readonly string[] {
  return [...text.matchAll(/\bpictl ([a-z][a-z0-9-]*)((?: [a-z][a-z0-9-]*){0,2})/g)]
    .filter(({ 1: first = "", 2: rest = "", index }) => {
      // In a sentence such as "pictl exits with 1", the next word is no command.
      const isCommand = (isMarkdown && text[index - 1] === "`") || first === "get" || nouns.has(first);
      return isCommand && !isVisible(first + rest);
    })
    .map(([mention]) => mention);
}

function wrongIn(files: readonly string[]): readonly string[] {
  expect(files.length).toBeGreaterThan(20);
  return files.flatMap((file) =>
    wrongMentions(readFileSync(join(repositoryRoot, file), "utf8"), file.endsWith(".md")).map(
      (mention) => `${file}: ${mention}`,
    ),
  );
}

it.each(["pictl roles list", "`pictl top`", "pictl jobs submit", "pictl users roles paint", "`pictl paint`"])(
  "the check refuses %s",
  (text) => expect(wrongMentions(text)).toHaveLength(1),
);

it("the manual names only visible commands", () => {
  expect(wrongIn(pagesOfManual().filter((file) => file !== "CHANGELOG.md"))).toEqual([]);
});

it("the page and the product's messages name only visible commands", () => {
  const sources = globSync(["{peer,ui,packages/*,packages/*/*}/src/**/*.{ts,tsx}", "packaging/**/*.sh"], {
    cwd: repositoryRoot,
  });
  expect(wrongIn(sources.filter((file) => !file.includes(".test.")))).toEqual([]);
});
