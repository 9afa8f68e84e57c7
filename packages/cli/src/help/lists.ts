// The help screens that list commands.
import { manualUrl } from "@pi-controller/schema";
import { outline } from "../tree/outline.ts";
import {
  clusterVariantOf,
  commandNamed,
  commandsBelow,
  leadingNouns,
  parentOf,
  shownCommands,
  type TreeCommand,
} from "../tree/tree.ts";
import { commandHelp } from "./help.ts";
import { columns, type Row, sections } from "./layout.ts";

const EXAMPLES: readonly Row[] = [
  ["pictl devices set lamp on", "Operate a device"],
  ["pictl pins stop-all", "Emergency stop: turn off all outputs"],
  ["pictl run --all -- uptime", "Run a command on every node"],
  ["pictl apps up compose.yaml", "Run a Compose file on a node"],
  ["pictl updates status", "Show whether everything is up to date"],
  ["pictl NOUN --help", "List a noun's verbs; most have list, get, create and delete"],
  ["pictl NOUN VERB --help", "Explain a command, with an example"],
  ["pictl help all", "List all commands"],
];

/** Commands that people look for under another noun than their own. */
const RELATED: ReadonlyMap<string, string> = new Map([
  ["clusters", "To upgrade a cluster: pictl updates k3s install"],
]);

export function generalHelp(): string {
  return sections([
    "pictl controls a Pi-Controller mesh.",
    "Usage: pictl NOUN VERB [ARGUMENT ...] [--FLAG VALUE ...]",
    ...outlineSections((word, summary) => [[word, summary]]),
    `Examples:\n${columns(EXAMPLES)}`,
    `Every node serves the manual: ${manualUrl("https://ADDRESS")}`,
  ]);
}

export function allCommandsHelp(): string {
  const rowsOf = (word: string, summary: string): readonly Row[] => [
    [word, summary],
    ...[...byParent(commandsBelow([word], shownCommands))].flatMap(([group, members]) => {
      const label = group === word ? "" : `${group.slice(word.length + 1)}: `;
      const verbs = members.map(({ name }) => name.slice(group.length + 1)).join(", ");
      return (`${label}${verbs}`.match(/\S.{0,79}(?= |$)/g) ?? []).map((line): Row => ["", `  ${line}`]);
    }),
  ];
  return sections([
    ...outlineSections(rowsOf),
    "A word with a colon comes before its verbs, as in: pictl users roles list\nAs in kubectl, pictl get NOUN [NAME] works too. Turn a switch off with --FLAG no or --no-FLAG.",
  ]);
}

/** @returns undefined unless the words name a noun or sub-noun */
export function groupHelp(words: readonly string[]): string | undefined {
  const nouns = leadingNouns(words);
  if (nouns.length < words.length) return undefined;
  const group = nouns.join(" ");
  const shown = commandsBelow(nouns, shownCommands);
  // A noun whose commands are all hidden still has help for those who know it.
  const below = shown.length > 0 ? shown : commandsBelow(nouns);
  const own = commandNamed(group)?.definition;
  const lists = [...byParent(below)].flatMap(([parent, members]) =>
    [...Map.groupBy(members, parent === "apps" ? appHeading : () => "")]
      .toSorted(([one], [other]) => one.localeCompare(other, "en"))
      .map(
        ([heading, listed]) =>
          heading +
          columns(listed.map((each) => [each.name.slice(group.length + 1), each.definition.summary])),
      ),
  );
  return sections([
    own && commandHelp(own).trimEnd(),
    `Usage: pictl ${group} VERB [ARGUMENT ...]`,
    ...lists,
    RELATED.get(group),
    `For details and an example: pictl ${group} VERB --help`,
  ]);
}

function appHeading(command: TreeCommand): string {
  if (command.name === "apps list" || clusterVariantOf(command) !== undefined) return "All apps:\n";
  return command.isForClusterApps ? "Kubernetes apps, in clusters:\n" : "Compose apps, on nodes:\n";
}

/** A noun's own commands come first, and then those of each sub-noun. */
function byParent(commands: readonly TreeCommand[]): ReadonlyMap<string, readonly TreeCommand[]> {
  const depthOf = ({ name }: TreeCommand): number => name.split(" ").length;
  const sorted = commands.toSorted((one, other) => depthOf(one) - depthOf(other));
  return Map.groupBy(sorted, ({ name }) => parentOf(name));
}

function outlineSections(rowsOf: (word: string, summary: string) => readonly Row[]): readonly string[] {
  const width = Math.max(
    ...Object.values(outline).flatMap((words) => Object.keys(words).map((word) => word.length)),
  );
  return Object.entries(outline).map(([title, words]) => {
    const rows = Object.entries(words).flatMap(([word, summary]) => rowsOf(word, summary));
    return `${title}:\n${columns(rows, width)}`;
  });
}
