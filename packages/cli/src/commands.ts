import { definitions } from "@pi-controller/client/procedures";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import * as z from "zod";
import { UsageError } from "./usage-error.ts";

/** A procedure; or an upload, which has `maxBytes`, or a download, which has `mediaType`. */
export type Command = ProcedureDefinition &
  Partial<Pick<UploadDefinition, "maxBytes"> & Pick<DownloadDefinition, "mediaType">>;

/** Everything that can be asked of a mesh over HTTP. */
export const commands: readonly Command[] = definitions.map((definition) => {
  if ("maxBytes" in definition) return { ...definition, effect: "write" };
  return "mediaType" in definition ? { ...definition, output: z.null(), effect: "read" } : definition;
});

/** Verbs that other programs of this kind have, and what they are here. */
const sameVerbs: Readonly<Record<string, readonly string[]>> = {
  get: ["list"],
  describe: ["get"],
  remove: ["delete"],
  delete: ["remove"],
};

export interface FoundCommand {
  readonly procedure: Command;
  /** What follows noun and verb. */
  readonly words: readonly string[];
}

/** Things, as `clusters`. */
export function nouns(): readonly string[] {
  return [...new Set(commands.map(({ name }) => nounOf(name)))].toSorted();
}

export function proceduresOf(noun: string): readonly Command[] {
  return commands.filter(({ name }) => nounOf(name) === noun);
}

/** The thing that a word names, in the singular or the plural. */
export function findNoun(word: string | undefined): string | undefined {
  const known = nouns();
  return known.find((noun) => noun === word || noun === `${word}s`);
}

/**
 * Finds what `NOUN VERB` stands for; `VERB NOUN`, as kubectl has it, is the same.
 *
 * @throws UsageError naming what there is
 */
export function findCommand([first = "", second, ...rest]: readonly string[]): FoundCommand {
  const noun = findNoun(first);
  if (noun !== undefined) return found(noun, second, rest);
  const other = findNoun(second);
  if (other !== undefined) return found(other, first, rest);
  const isVerb = commands.some(({ name }) => verbOf(name) === first) || sameVerbs[first] !== undefined;
  if (!isVerb) {
    throw new UsageError(
      `There is no command “${first}”. Commands are: ${nouns().join(", ")}, login, logout, contexts, restore`,
    );
  }
  const having = nouns().filter((known) =>
    proceduresOf(known).some(({ name }) => isSame(first, verbOf(name))),
  );
  const problem =
    second === undefined ? `What do you want to ${first}?` : `There is nothing called “${second}”.`;
  throw new UsageError(`${problem} Choose one of: ${having.join(", ")}`);
}

/** Whether a word is a verb of that noun, or stands for one. */
export function hasVerb(noun: string, word = ""): boolean {
  return proceduresOf(noun).some(({ name }) => isSame(word, verbOf(name)));
}

function found(noun: string, verb: string | undefined, words: readonly string[]): FoundCommand {
  const all = proceduresOf(noun);
  if (verb === undefined) throw new UsageError(`What about ${noun}? ${verbsOf(all)}`);
  const wanted = verb === "get" && words.length === 0 ? ["list", "get"] : [verb, ...(sameVerbs[verb] ?? [])];
  const procedure = wanted
    .map((name) => all.find((each) => verbOf(each.name) === name))
    .find((each) => each !== undefined);
  if (procedure === undefined) throw new UsageError(`${noun} has no “${verb}”. ${verbsOf(all)}`);
  return { procedure, words };
}

function isSame(typed: string, verb: string): boolean {
  return typed === verb || sameVerbs[typed]?.includes(verb) === true;
}

function verbsOf(known: readonly Command[]): string {
  return `Choose one of: ${known.map(({ name }) => verbOf(name)).join(", ")}`;
}

export function nounOf(name: string): string {
  return name.slice(0, name.indexOf("."));
}

export function verbOf(name: string): string {
  return name.slice(name.indexOf(".") + 1);
}
