// Commands whose argument decides which feature answers: `apps` for both kinds of apps, and `logs` for nodes, apps and jobs.

import { type ParseArgsOptionsConfig, parseArgs } from "node:util";
import { listApps } from "@pi-controller/apps/contract";
import { type Environment, exitCodeOfError, exitCodes, type Mesh, UsageError } from "@pi-controller/cli-kit";
import { MeshError, readChoice } from "@pi-controller/schema";
import type { NamedCommand } from "../built-in.ts";
import type { Command } from "../commands.ts";
import { commonOptions } from "../common-options.ts";
import { withMesh } from "../connection/mesh-session.ts";
import { fieldsOf, shownFlag } from "../input/fields.ts";
import { type FoundCommand, findCommand } from "./find-command.ts";
import { clusterVariantOf, commandNamed, parentOf, type TreeCommand } from "./tree.ts";

export const appKinds = ["compose", "cluster"] as const;
type AppKind = (typeof appKinds)[number];

export interface Invocation extends FoundCommand, Pick<Environment, "env"> {
  /** @returns the exit code */
  run(this: void, found: FoundCommand): Promise<number>;
}

/** Runs the command, or the one that fits the object that it names. @returns the exit code */
export async function dispatch(invocation: Invocation): Promise<number> {
  const { command, run } = invocation;
  const variant = clusterVariantOf(command);
  if (variant !== undefined) return runForKind(invocation, variant);
  try {
    return await run(invocation);
  } catch (error) {
    if (!(error instanceof MeshError) || error.code !== "NOT_FOUND") throw error;
    if (command.name === "logs") return runOtherLogs(invocation, error);
    throw parentOf(command.name) === "apps" ? await explainKind(invocation, error) : error;
  }
}

/** The kind is looked up first, because the two commands take different flags and ask different questions. */
async function runForKind(invocation: Invocation, variant: TreeCommand): Promise<number> {
  const { args, kind } = splitKind(invocation.args);
  const kinds = kind === undefined ? await lookUp(invocation, kindsOf) : [kind];
  // If both kinds have the name, the Compose app is meant.
  if (!kinds?.includes("cluster") || kinds.includes("compose"))
    return invocation.run({ command: invocation.command, args });
  return dispatch({ ...invocation, command: variant, args: args.flatMap(nameAsArgument) });
}

/** The commands for clusters have no flag `--name`. */
function nameAsArgument(word: string): readonly string[] {
  return word === "--name" ? [] : [word.replace(/^--name=/, "")];
}

async function runOtherLogs(invocation: Invocation, notFound: MeshError): Promise<number> {
  const noun = await lookUp(invocation, async (mesh, name) => {
    for (const kind of ["node", "app", "job"]) {
      if ([...(await mesh.names.labels(kind)).values()].includes(name)) return `${kind}s`;
    }
    return undefined;
  });
  const found = noun && noun !== "nodes" ? findCommand([noun, "logs", ...invocation.args]) : undefined;
  if (found === undefined) throw notFound;
  return dispatch({ ...invocation, ...found });
}

/** Replaces "not found" if the app exists, but is of the kind that this command is not for. */
async function explainKind(invocation: Invocation, notFound: MeshError): Promise<MeshError> {
  const { command } = invocation;
  const needed: AppKind = command.isForClusterApps ? "cluster" : "compose";
  const message = await lookUp(invocation, async (mesh, name) => {
    const kinds = await kindsOf(mesh, name);
    if (kinds.length === 0 || kinds.includes(needed)) return undefined;
    const problem =
      needed === "compose"
        ? `${name} runs in a cluster, and this command is for Compose apps`
        : `${name} is a Compose app, and this command is for apps in clusters`;
    const advice =
      commandNamed(command.name) === command
        ? "For the commands of each kind: pictl apps --help"
        : `Use: pictl ${command.name} ${name}`;
    return `${problem}. ${advice}`;
  });
  return message === undefined ? notFound : new MeshError("NOT_FOUND", message, { cause: notFound });
}

async function kindsOf(mesh: Mesh, name: string): Promise<readonly AppKind[]> {
  const { items } = await mesh.call(listApps, {});
  return items.filter((app) => app.name === name).map(({ kind }) => kind);
}

/**
 * Asks the mesh about the command's first argument.
 *
 * @returns undefined if there is no argument, login or right, which the command itself reports if it matters
 * @throws MeshError if the mesh is unreachable, so that nobody waits twice
 */
async function lookUp<T>(
  invocation: Invocation,
  ask: (mesh: Mesh, name: string) => Promise<T>,
): Promise<T | undefined> {
  const { env } = invocation;
  const { positionals, values } = parse(invocation);
  const { context, name = positionals[0] } = values;
  if (typeof name !== "string") return undefined;
  try {
    return await withMesh(env, typeof context === "string" ? context : undefined, (mesh) => ask(mesh, name));
  } catch (error) {
    const isAnswer = error instanceof MeshError && exitCodeOfError(error) !== exitCodes.unreachable;
    if (isAnswer || error instanceof UsageError) return undefined;
    throw error;
  }
}

/** Tells arguments from the values of flags. A flag that the command lacks may belong to its variant for clusters. */
function parse({ args, command }: Invocation): { positionals: string[]; values: Record<string, unknown> } {
  const read = (options: ParseArgsOptionsConfig) => parseArgs({ args: [...args], options, strict: false });
  const own = flagsOf(command.definition);
  const parsed = read(own);
  const variant = clusterVariantOf(command);
  if (variant === undefined || Object.keys(parsed.values).every((flag) => flag in own)) return parsed;
  return read({ ...flagsOf(variant.definition), ...own });
}

function flagsOf(command: Command | NamedCommand): ParseArgsOptionsConfig {
  const typed = (isSwitch: boolean) => ({ type: isSwitch ? "boolean" : "string" }) as const;
  if ("run" in command) {
    return Object.fromEntries(
      Object.entries(command.flags).map(([flag, { short, value }]) => [
        flag,
        { ...typed(value === undefined), ...(short === undefined ? {} : { short }) },
      ]),
    );
  }
  const { flags, positional } = fieldsOf(command);
  const own = [...positional, ...flags].map(
    (field) => [shownFlag(field), typed(field.type.kind === "switch")] as const,
  );
  return { ...Object.fromEntries(own), ...commonOptions };
}

/** Takes `--kind` out of the arguments. @throws UsageError for an unknown kind */
function splitKind(args: readonly string[]): { readonly args: readonly string[]; readonly kind?: AppKind } {
  const at = args.findIndex((word) => word.split("=")[0] === "--kind");
  if (at < 0) return { args };
  const inline = args[at]?.split("=")[1];
  const kind = readChoice(inline ?? args[at + 1] ?? "", appKinds);
  if (kind === undefined) throw new UsageError(`--kind must be ${appKinds.join(" or ")}`);
  return { args: args.toSpliced(at, inline === undefined ? 2 : 1), kind };
}
