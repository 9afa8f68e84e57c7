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
import { parseCommandLine, wordsOf } from "./command-line.ts";
import type { Command } from "./commands.ts";
import { withMesh } from "./connection/mesh-session.ts";
import { commandHelp, usageOf } from "./help/help.ts";
import { runProcedure } from "./run-procedure.ts";
import { processTerminal } from "./terminal.ts";
import { dispatch } from "./tree/dispatch.ts";
import { type FoundCommand, findCommand } from "./tree/find-command.ts";
import { clusterVariantOf } from "./tree/tree.ts";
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
    if (list !== undefined) {
      environment.terminal.print(list);
      return exitCodes.done;
    }
    const found = findCommand(argv);
    return await (found === undefined
      ? answerUnknown(argv, environment.terminal)
      : runFound(found, environment));
  } catch (error) {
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
  throw new UsageError(unknownCommandText(words));
}

async function runFound(found: FoundCommand, environment: Environment): Promise<number> {
  if (asksForHelp(found.args)) {
    const own = found.command.definition;
    const variant = clusterVariantOf(found.command)?.definition;
    // A generated command prints its own help, after it has checked its flags.
    if ("run" in own || variant !== undefined) {
      const both = variant === undefined ? [own] : [own, variant];
      environment.terminal.print(both.map(commandHelp).join("\nFor an app in a cluster:\n\n"));
      return exitCodes.done;
    }
  }
  return dispatch({
    ...found,
    env: environment.env,
    run({ args, command }) {
      const own = command.definition;
      return "run" in own ? runBuiltIn(own, args, environment) : runGenerated(own, args, environment);
    },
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

async function runGenerated(
  procedure: Command,
  args: readonly string[],
  environment: Environment,
): Promise<number> {
  try {
    return await runProcedure(procedure, args, environment);
  } catch (error) {
    if (!(error instanceof ArgumentsError)) throw error;
    throw new UsageError(`${error.message}\n${usageOf(procedure)}`, { cause: error });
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
