import { callWhole } from "../all-pages.ts";
import { commonOptions } from "../command-line.ts";
import { findCommand, findNoun, nouns, proceduresOf, verbOf } from "../commands.ts";
import { connectTo } from "../connection/connect.ts";
import { connectionOf } from "../connection/contexts.ts";
import { type Field, fieldsOf, type ValueType } from "../input/fields.ts";
import { outputText } from "../output/show.ts";
import type { Environment } from "../terminal.ts";

const OWN = ["get", "discover", "login", "logout", "contexts", "logs", "doctor", "completion"];

/**
 * What may come next. Names of nodes and other things are asked of the mesh.
 *
 * @param words typed so far; the last one may be a part
 */
export async function complete(
  words: readonly string[],
  { env }: Pick<Environment, "env">,
): Promise<readonly string[]> {
  const typed = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const candidates = await candidatesAfter(before, typed.startsWith("-"), env).catch(() => []);
  return candidates.filter((candidate) => candidate.startsWith(typed));
}

async function candidatesAfter(
  typedBefore: readonly string[],
  isFlag: boolean,
  env: NodeJS.ProcessEnv,
): Promise<readonly string[]> {
  if (typedBefore[0] === "doctor" && isFlag) return ["--jumper", "--report", "--context", "--help"];
  // These take a node, as `pictl nodes logs` and `pictl nodes doctor` do.
  const before = ["logs", "doctor"].includes(typedBefore[0] ?? "") ? ["nodes", ...typedBefore] : typedBefore;
  const [first, second] = before;
  if (first === undefined) return [...nouns(), ...OWN];
  if (second === undefined) {
    const noun = findNoun(first);
    return noun === undefined ? nouns() : proceduresOf(noun).map(({ name }) => verbOf(name));
  }
  const { procedure, words } = findCommand([...before, "…"]);
  const { flags, positional } = fieldsOf(procedure);
  const all = [...positional, ...flags];
  if (isFlag)
    return [...all.map(({ flag }) => flag), ...Object.keys(commonOptions)].map((flag) => `--${flag}`);
  const flag = all.find((each) => `--${each.flag}` === before.at(-1));
  if (flag !== undefined && flag.type.kind !== "switch") return valuesOf(flag, procedure.name, env);
  const typed = words.filter((word) => !word.startsWith("-")).length - 1;
  const field = positional[typed] ?? positional.findLast(({ type }) => type.kind === "list");
  return field === undefined ? [] : valuesOf(field, procedure.name, env);
}

async function valuesOf(
  { path, type }: Field,
  procedure: string,
  env: NodeJS.ProcessEnv,
): Promise<readonly string[]> {
  const own = choicesOf(type);
  if (own !== undefined) return own;
  const noun = isOfNode(type)
    ? "nodes"
    : path[0] === "id"
      ? procedure.slice(0, procedure.indexOf("."))
      : undefined;
  const list =
    noun === undefined ? undefined : proceduresOf(noun).find(({ name }) => verbOf(name) === "list");
  if (list === undefined) return [];
  const client = await connectTo(await connectionOf(env, undefined));
  const text = await outputText(list, await callWhole(client, list, {}), {
    format: "name",
    columns: undefined,
  });
  return text.trim().split("\n");
}

function choicesOf(type: ValueType): readonly string[] | undefined {
  if (type.kind === "list") return choicesOf(type.of);
  if (type.kind === "object") return type.fields[0] && choicesOf(type.fields[0].type);
  if (type.kind === "switch") return ["yes", "no"];
  return type.kind === "choice" ? type.choices : undefined;
}

function isOfNode(type: ValueType): boolean {
  if (type.kind === "list") return isOfNode(type.of);
  return type.kind === "node" || (type.kind === "object" && type.fields[0]?.type.kind === "node");
}
