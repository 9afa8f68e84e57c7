import { clusterChangeSchema } from "@pi-controller/clusters/contract";
import { operationViewSchema } from "@pi-controller/operations/contract";
import { type ProcedureDefinition, pathFields } from "@pi-controller/procedures/contract";
import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { callWhole } from "./all-pages.ts";
import { builtIn, builtInNames } from "./built-in.ts";
import { type CommandLine, parseCommandLine, wordsOf } from "./command-line.ts";
import { type Command, findCommand, findNoun, hasVerb, nounOf, verbOf } from "./commands.ts";
import { complete } from "./completion/complete.ts";
import { connectTo, isOfConnection, withAdvice } from "./connection/connect.ts";
import { type Connection, connectionOf } from "./connection/contexts.ts";
import { exitCodeOf, exitCodes } from "./exit-codes.ts";
import { downloadFile, uploadFile } from "./file-transfer.ts";
import { allCommandsHelp, builtInHelp, generalHelp, nounHelp, procedureHelp, usageOf } from "./help/help.ts";
import { fieldsOf, type InputFields } from "./input/fields.ts";
import { readInput } from "./input/read-input.ts";
import type { Names } from "./input/read-value.ts";
import { withSelector } from "./input/selector.ts";
import { MeshNames } from "./names/mesh-names.ts";
import { Reservations } from "./names/reservations.ts";
import { once } from "./once.ts";
import { report, volumesOf } from "./outcome/report.ts";
import { plainText } from "./output/plain-text.ts";
import { type Format, formatOf } from "./output/show.ts";
import { type Environment, processTerminal, type Terminal } from "./terminal.ts";
import { ArgumentsError, UsageError } from "./usage-error.ts";
import { watch } from "./watch.ts";

/** Does what a command line says. @returns the exit code; errors have been told */
export async function run(
  argv: readonly string[],
  environment: Environment = { terminal: processTerminal, env: process.env },
): Promise<number> {
  const [first, second] = wordsOf(argv);
  if (first === "help" && second !== "all") return run([...without(argv, first), "--help"], environment);
  try {
    if (first === "__complete") return await printCompletions(argv.slice(1), environment);
    const own = builtIn(first, second);
    if (first === "help") {
      environment.terminal.print(allCommandsHelp());
    } else if (own === undefined) {
      return await runProcedure(argv, environment);
    } else if (argv.includes("--help") || argv.includes("-h")) {
      environment.terminal.print(builtInHelp(own));
    } else {
      const args = without(without(argv, first), own.name.includes(" ") ? second : undefined);
      return (await own.run(args, environment)) ?? exitCodes.done;
    }
    return exitCodes.done;
  } catch (error) {
    return tellError(error, environment.terminal);
  }
}

/** Removes the first occurrence of a word. */
function without(argv: readonly string[], word: string | undefined): readonly string[] {
  return word === undefined ? argv : argv.toSpliced(argv.indexOf(word), 1);
}

/** Called by the shells' completion scripts with the words up to the cursor. */
async function printCompletions(words: readonly string[], environment: Environment): Promise<number> {
  const candidates = await complete(words, environment);
  environment.terminal.print(candidates.map((candidate) => `${candidate}\n`).join(""));
  return exitCodes.done;
}

async function runProcedure(argv: readonly string[], { env, terminal }: Environment): Promise<number> {
  const words = wordsOf(argv);
  const [first, second] = words;
  if (first === undefined) {
    if (parseCommandLine(argv, []).common.help !== true && argv.length > 0) {
      throw new UsageError("There is no command: pictl --help lists them");
    }
    terminal.print(generalHelp());
    return exitCodes.done;
  }
  const noun = findNoun(first);
  const wantsHelp = argv.length === 1 || argv.includes("--help") || argv.includes("-h");
  if (noun !== undefined && second === undefined && wantsHelp) {
    terminal.print(nounHelp(noun));
    return exitCodes.done;
  }
  const next = argv[argv.indexOf(first) + 1] ?? "-";
  if (first === "ls" && next.startsWith("-") && findNoun(second) === undefined) {
    return runProcedure(argv.toSpliced(argv.indexOf(first), 0, "nodes"), { env, terminal });
  }
  // A noun with flags and no verb is read: pictl events --watch.
  if (noun !== undefined && next.startsWith("-") && !hasVerb(noun, second)) {
    return runProcedure(argv.toSpliced(argv.indexOf(first) + 1, 0, "get"), { env, terminal });
  }
  const procedure = commandOf(argv);
  try {
    return await runCommand(procedure, argv, { env, terminal });
  } catch (error) {
    if (!(error instanceof ArgumentsError)) throw error;
    throw new UsageError(`${error.message}\n${usageOf(procedure)}`, { cause: error });
  }
}

/** `get` shows one thing when a name follows, and else lists: only the list's flags tell their values from a name. */
function commandOf(argv: readonly string[]): Command {
  const words = wordsOf(argv);
  const { procedure } = findCommand(words, builtInNames());
  const { procedure: list } = findCommand(words.slice(0, 2));
  if (list === procedure) return procedure;
  const { flags, positional } = fieldsOf(list);
  try {
    return parseCommandLine(argv, [...positional, ...flags]).words.length === 2 ? list : procedure;
  } catch (error) {
    if (error instanceof ArgumentsError) return procedure;
    throw error;
  }
}

async function runCommand(
  procedure: Command,
  argv: readonly string[],
  { env, terminal }: Environment,
): Promise<number> {
  const fields = fieldsOf(procedure);
  const line = parseCommandLine(argv, [...fields.positional, ...fields.flags]);
  if (line.common.help === true) {
    terminal.print(procedureHelp(procedure));
    return exitCodes.done;
  }
  const format = formatOf(line.common.output);
  const context = once(() => connectionOf(env, line.common.context));
  try {
    return await ask(procedure, { context, env, fields, format, line, terminal });
  } catch (error) {
    if (error instanceof MeshError && error.code === "DEADLINE_EXCEEDED" && startsOperation(procedure)) {
      const message = `${error.message}\nIt may have started. Before you try again, see: pictl operations list`;
      throw new MeshError(error.code, message, { ...error.details, cause: error });
    }
    throw isOfConnection(error) ? withAdvice(error, await context()) : error;
  }
}

function startsOperation({ effect, output }: Command): boolean {
  const isOperation =
    output === operationViewSchema || (output instanceof z.ZodObject && "operation" in output.shape);
  return effect !== "read" && isOperation;
}

interface Invocation extends Environment {
  /** The login that is used. @throws UsageError when there is none */
  readonly context: () => Promise<Connection>;
  readonly fields: InputFields;
  readonly format: Format | undefined;
  readonly line: CommandLine;
}

async function ask(
  procedure: Command,
  { context, env, fields, format, line, terminal }: Invocation,
): Promise<number> {
  const isWatching = line.common.watch === true || procedure.yields === true;
  if (isWatching && procedure.effect !== "read")
    throw new UsageError("--watch is for commands that only read");
  const connected = once(async () => {
    const chosen = await context();
    return {
      client: await connectTo(chosen, { streams: isWatching }),
      userName: chosen.userName,
    };
  });
  const flags = await withSelector(line, fields, async () => (await connected()).client);
  const typed = { words: findCommand(line.words).words, flags, file: line.common.file };
  const names = new MeshNames(async () => (await connected()).client);
  const prefersQueue =
    typed.words.at(-1) === "release" && flags.force?.at(-1) !== true && typed.file === undefined;
  const reservations = new Reservations({ connected, names, terminal, prefersQueue });
  const ids: Names = {
    id: (kind, text, node) => names.id(kind, text, node),
    reservation: (text, value) => reservations.find(text, value),
  };
  const input = await readInput(fields, typed, { terminal, env, names: ids });
  const preview = async () => {
    if (procedure.output !== clusterChangeSchema) return "";
    return volumesOf(await callWhole((await connected()).client, procedure, { ...input, dryRun: true }));
  };
  if (!(await mayGoOn(procedure, line, { input, preview, terminal }))) return exitCodes.failed;
  if (procedure.mediaType !== undefined) {
    await downloadFile(async () => (await connected()).client, { command: procedure, input }, terminal);
    return exitCodes.done;
  }
  const { client } = await connected();
  const call = () => (procedure.maxBytes === undefined ? callWhole : uploadFile)(client, procedure, input);
  if (isWatching) return watch(client, { call, format, input, names, procedure, terminal });
  const waits = line.common["no-wait"] !== true;
  const skippedQuestion = line.common.yes === true;
  return report(procedure, await call(), { client, format, names, skippedQuestion, terminal, waits });
}

interface Question {
  readonly input: Readonly<Record<string, unknown>>;
  /** Returns a text about the data that is at stake; empty if there is nothing to show. */
  readonly preview: () => Promise<string>;
  readonly terminal: Terminal;
}

/** Asks before what cannot be taken back. @throws UsageError when nobody can answer */
async function mayGoOn(
  { effect, http, name, summary }: ProcedureDefinition,
  { common, words }: CommandLine,
  { input, preview, terminal }: Question,
): Promise<boolean> {
  if (effect !== "destructive" || common.yes === true || input["dryRun"] === true) return true;
  if (!terminal.isInteractive)
    throw new UsageError(`${nounOf(name)} ${verbOf(name)} needs --yes where nobody can be asked`);
  const ids = pathFields(http?.path ?? "").map((field) => String(input[field]));
  terminal.note(`${summary}: ${plainText(words.slice(2).join(" ") || ids.join(" "))}\n${await preview()}`);
  return /^y(es)?$/i.test((await terminal.ask("Go on? [y/N] ")).trim());
}

function tellError(error: unknown, terminal: Terminal): number {
  const note = (text: string) => terminal.note(text);
  if (error instanceof UsageError) {
    note(`${error.message}\n`);
    return exitCodes.usage;
  }
  if (!(error instanceof MeshError)) {
    note(`Unexpected error: ${error instanceof Error ? error.stack : String(error)}\n`);
    return exitCodes.failed;
  }
  for (const line of error.message.split("\n")) note(`${plainText(line)}\n`);
  const code = exitCodeOf(error.code);
  // Only an error from a node has a correlation id: that node did answer, and something behind it failed.
  return code === exitCodes.unreachable && error.details.correlationId !== undefined
    ? exitCodes.failed
    : code;
}
