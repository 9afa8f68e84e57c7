import {
  ArgumentsError,
  type CustomCommand,
  type Environment,
  exitCodeOfError,
  exitCodes,
  NotLoggedInError,
  plainText,
  readArguments,
  splitCommand,
  type Terminal,
  UsageError,
  watchFlag,
} from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { builtIn } from "./built-in.ts";
import { parseCommandLine, wordsOf } from "./command-line.ts";
import {
  type Command,
  declaredName,
  findCommand,
  findNoun,
  hasVerb,
  listsByDefault,
  UnknownCommandError,
} from "./commands.ts";
import { withMesh } from "./connection/mesh-session.ts";
import { commandHelp, usageOf } from "./help/help.ts";
import { fieldsOf } from "./input/fields.ts";
import { runProcedure } from "./run-procedure.ts";
import { processTerminal } from "./terminal.ts";
import { dispatch } from "./tree/dispatch.ts";
import { clusterVariants } from "./tree/names.ts";
import { withDeclaredName } from "./tree/translate.ts";
import { declaredCommands } from "./tree/tree.ts";
import { watchCommand } from "./watch.ts";

/** Runs a command line, and prints any error. @returns the exit code */
export async function run(
  argv: readonly string[],
  environment: Environment = { terminal: processTerminal, env: process.env },
): Promise<number> {
  const [first, second] = wordsOf(argv);
  if (first === "help" && second !== "all") return run([...withoutFirstWord(argv), "--help"], environment);
  try {
    if (first === "__complete") return await printCompletions(argv.slice(1), environment);
    const list =
      first === undefined || first === "help" || asksForHelp(argv) ? await listFor(argv) : undefined;
    if (list === undefined) return await runDeclared(withDeclaredName(argv), environment);
    environment.terminal.print(list);
    return exitCodes.done;
  } catch (error) {
    if (error instanceof UnknownCommandError) return answerUnknown(argv, environment.terminal);
    return printError(error, environment.terminal);
  }
}

/** The help that lists the commands below these words. @returns undefined if there are none */
async function listFor(argv: readonly string[]): Promise<string | undefined> {
  const { allCommandsHelp, generalHelp, groupHelp } = await import("./help/lists.ts");
  const words = wordsOf(argv);
  if (words.length > 0) return words[0] === "help" ? allCommandsHelp() : groupHelp(words);
  if (parseCommandLine(argv, []).common.help !== true && argv.length > 0)
    throw new UsageError("No command given: pictl --help lists the commands");
  return generalHelp();
}

/** A noun alone gets its help, and anything else gets suggestions. */
async function answerUnknown(argv: readonly string[], terminal: Terminal): Promise<number> {
  const words = wordsOf(argv);
  const list = await listFor(argv);
  if (list !== undefined && words.length === argv.length) {
    terminal.print(list);
    return exitCodes.done;
  }
  const { unknownCommandText } = await import("./tree/suggest.ts");
  return printError(new UsageError(unknownCommandText(words)), terminal);
}

/** @param typed a command line with a declared name */
async function runDeclared(typed: readonly string[], environment: Environment): Promise<number> {
  const own = builtIn(...wordsOf(typed));
  const argv = own === undefined ? withImpliedWord(typed) : typed;
  const command = own ?? commandOf(argv);
  const declared = own?.name ?? declaredName(command.name);
  const name = wordsOf(argv).slice(0, declared.split(" ").length);
  const variant = clusterVariants[declared];
  if (asksForHelp(argv) && (own !== undefined || variant !== undefined)) {
    const both = [command, declaredCommands().get(variant ?? "")].filter((each) => each !== undefined);
    environment.terminal.print(both.map(commandHelp).join("\nFor an app in a cluster:\n\n"));
    return exitCodes.done;
  }
  return dispatch({
    args: name.reduce<readonly string[]>((rest) => withoutFirstWord(rest), argv),
    command,
    declared,
    env: environment.env,
    runOwn: (args) =>
      "run" in command
        ? runBuiltIn(command, args, environment)
        : runGenerated(command, [...name, ...args], environment),
    runOther: (other) => runDeclared(other, environment),
  });
}

async function runBuiltIn(
  command: CustomCommand,
  args: readonly string[],
  { env, terminal }: Environment,
): Promise<number> {
  const runOn = (output: Terminal) =>
    command.run(args, {
      env,
      terminal: output,
      withMesh: (context, use, options) => withMesh(env, context, use, { ...options, terminal }),
    });
  if (command.flags["watch"] === watchFlag && readArguments(args, command.flags).values["watch"])
    return watchCommand(runOn, terminal);
  return (await runOn(terminal)) ?? exitCodes.done;
}

/** A `--help` after `--` belongs to the command that pictl runs. */
function asksForHelp(argv: readonly string[]): boolean {
  return splitCommand(argv).own.some((word) => word === "--help" || word === "-h");
}

/** Removes the first positional word, which a flag's value before it may equal. */
function withoutFirstWord(argv: readonly string[]): readonly string[] {
  return argv.toSpliced(
    argv.findIndex((_, index) => wordsOf(argv.slice(0, index + 1)).length > 0),
    1,
  );
}

/** Called by the shells' completion scripts with the words up to the cursor. */
async function printCompletions(words: readonly string[], environment: Environment): Promise<number> {
  const { complete } = await import("./completion/complete.ts");
  const candidates = await complete(words, environment);
  environment.terminal.print(candidates.map((candidate) => `${candidate}\n`).join(""));
  return exitCodes.done;
}

/**
 * `ls` alone lists the nodes. A noun with flags and no verb means `get`, as in `pictl events --watch`.
 * So do `problems` and a noun that has only a list.
 */
function withImpliedWord(argv: readonly string[]): readonly string[] {
  const [first = "", second] = wordsOf(argv);
  const at = argv.indexOf(first);
  if (!(argv[at + 1] ?? "-").startsWith("-")) return argv;
  if (first === "ls" && findNoun(second) === undefined) return argv.toSpliced(at, 0, "nodes");
  const noun = findNoun(first);
  return noun !== undefined && (argv.length > 1 || listsByDefault(noun)) && !hasVerb(noun, second)
    ? argv.toSpliced(at + 1, 0, "get")
    : argv;
}

async function runGenerated(
  procedure: Command,
  argv: readonly string[],
  environment: Environment,
): Promise<number> {
  try {
    return await runProcedure(procedure, argv, environment);
  } catch (error) {
    if (!(error instanceof ArgumentsError)) throw error;
    throw new UsageError(`${error.message}\n${usageOf(procedure)}`, { cause: error });
  }
}

/** `get` shows one object if a name follows, and lists otherwise. Telling a flag's value from a name needs the list's flags. */
function commandOf(argv: readonly string[]): Command {
  const words = wordsOf(argv);
  const { procedure } = findCommand(words);
  const { procedure: list } = findCommand(words.slice(0, 2));
  if (list.name === procedure.name) return procedure;
  const { flags, positional } = fieldsOf(list);
  try {
    return parseCommandLine(argv, [...positional, ...flags]).words.length === 2 ? list : procedure;
  } catch (error) {
    if (error instanceof ArgumentsError) return procedure;
    throw error;
  }
}

function printError(error: unknown, terminal: Terminal): number {
  const note = (text: string) => terminal.note(text);
  if (error instanceof UsageError) {
    note(`${error.message}\n`);
    return error instanceof NotLoggedInError ? exitCodes.denied : exitCodes.usage;
  }
  if (!(error instanceof MeshError)) {
    note(`Unexpected error: ${error instanceof Error ? error.stack : String(error)}\n`);
    return exitCodes.failed;
  }
  for (const line of error.message.split("\n")) note(`${plainText(line)}\n`);
  return exitCodeOfError(error);
}
