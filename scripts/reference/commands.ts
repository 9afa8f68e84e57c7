// The page of all pictl commands, from the same descriptions as their help.
import { COMMON_FLAGS, type CommandHelp, describeCommand } from "../../packages/cli/src/help/help.ts";
import { outline } from "../../packages/cli/src/tree/outline.ts";
import { clusterVariantOf, shownCommands, type TreeCommand } from "../../packages/cli/src/tree/tree.ts";
import { exitCodes } from "../../packages/core/cli-kit/src/exit-codes.ts";
import { code, codeList, page, prose, section, subsection, table } from "./markdown.ts";

const INTRODUCTION = `Every \`pictl\` command, as its \`--help\` describes it. To log in and get started, see [Command line](../guides/cli.md).

Arguments in brackets are optional. Where a table shows an argument and a flag together, you can use either. Turn a switch off with
\`--FLAG no\` or \`--no-FLAG\`.`;

const EXIT_MEANINGS: Readonly<Record<keyof typeof exitCodes, string>> = {
  done: "Success",
  failed:
    "The command or the work that it started failed, a node did not do its part, or a dry run found that the change cannot start",
  usage: "The command line is invalid, or the mesh rejects a value",
  unreachable: "The mesh does not answer",
  denied: "Not logged in, or not allowed",
  notFound: "Not found",
  conflict: "Conflict: for example, the name is taken or somebody else holds the pin",
  pending: "Saved, but pending until a node is back",
  interrupted: "Interrupted with Ctrl-C",
};

export function commandsPage(): string {
  const exitRows = Object.entries(exitCodes).map(([name, value]) => [
    String(value),
    EXIT_MEANINGS[name as keyof typeof exitCodes],
  ]);
  return page(
    "Commands",
    INTRODUCTION,
    section(
      "Global flags",
      "Each command lists the ones that it takes.",
      flagTable(Object.values(COMMON_FLAGS)),
    ),
    section(
      "Exit codes",
      table(["code", "meaning"], exitRows),
      "Once its job is accepted, `pictl run` exits with [the job's code](../guides/jobs.md#exit-codes) instead.",
    ),
    ...wordSections(),
  );
}

/** A section for each top-level word, in the order of the help. */
function wordSections(): readonly string[] {
  const sectionOf = (title: string, command: TreeCommand | undefined): readonly string[] =>
    command === undefined ? [] : [commandSection(title, describeCommand(command.definition))];
  return Object.values(outline)
    .flatMap((words) => Object.keys(words))
    .map((word) => {
      const own = shownCommands.filter(({ name }) => name.split(" ")[0] === word);
      return section(
        word,
        ...own.flatMap((command) => [
          ...sectionOf(`pictl ${command.name}`, command),
          ...sectionOf(`pictl ${command.name}, in a cluster`, clusterVariantOf(command)),
        ]),
      );
    });
}

function commandSection(title: string, help: CommandHelp): string {
  const { commonFlags, description = "", example, flags, summary, usage } = help;
  return subsection(
    title,
    prose(`${summary}. ${description}`.trimEnd()),
    `Usage: ${code(usage.replace("Usage: ", ""))}`,
    flagTable(flags),
    commonFlags.length === 0 ? "" : `Global flags: ${codeList(commonFlags.map((flag) => `--${flag}`))}`,
    `Example: ${code(example)}`,
  );
}

function flagTable(flags: CommandHelp["flags"]): string {
  return table(
    ["argument or flag", "meaning"],
    flags.map(([spelling, help]) => [codeList(spelling.split(", ")), prose(help)]),
  );
}
