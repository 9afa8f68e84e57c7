// The page of all pictl commands, from the same descriptions as their help.
import { builtIn, builtInNames } from "../../packages/cli/src/built-in.ts";
import { nouns, proceduresOf, verbOf, verbsOf } from "../../packages/cli/src/commands.ts";
import {
  COMMON_FLAGS,
  type CommandHelp,
  describeBuiltIn,
  describeProcedure,
} from "../../packages/cli/src/help/help.ts";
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
  interrupted: "Interrupted with Ctrl-C",
};

export function commandsPage(): string {
  const withoutVerb = builtInNames().filter((name) => !name.includes(" "));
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
    section("Commands without a verb", ...withoutVerb.map((name) => commandSection(name))),
    ...nouns().map((noun) =>
      section(noun, ...verbsOf(noun, builtInNames()).map((verb) => commandSection(noun, verb))),
    ),
  );
}

function commandSection(first: string, verb?: string): string {
  const { commonFlags, description = "", example, flags, summary, usage } = helpOf(first, verb);
  return subsection(
    verb === undefined ? `pictl ${first}` : `pictl ${first} ${verb}`,
    prose(`${summary}. ${description}`.trimEnd()),
    `Usage: ${code(usage.replace("Usage: ", ""))}`,
    flagTable(flags),
    commonFlags.length === 0 ? "" : `Global flags: ${codeList(commonFlags.map((flag) => `--${flag}`))}`,
    `Example: ${code(example)}`,
  );
}

function helpOf(first: string, verb: string | undefined): CommandHelp {
  const custom = builtIn(first, verb);
  // `pictl logs` and the like are commands of their own, whatever follows them.
  if (custom !== undefined && custom.name.includes(" ") === (verb !== undefined))
    return describeBuiltIn(custom);
  const procedure = proceduresOf(first).find(({ name }) => verbOf(name) === verb);
  if (procedure === undefined) throw new Error(`pictl ${first} ${verb} has no help`);
  return describeProcedure(procedure);
}

function flagTable(flags: CommandHelp["flags"]): string {
  return table(
    ["argument or flag", "meaning"],
    flags.map(([spelling, help]) => [codeList(spelling.split(", ")), prose(help)]),
  );
}
