import { contracts } from "@pi-controller/catalog/pictl";
import { UsageError } from "@pi-controller/cli-kit";
import type { Definition } from "@pi-controller/client/definitions";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import * as z from "zod";
import { type IndexedProcedure, indexedProcedures, nouns } from "./command-index.ts";
import { optionsOf } from "./features.ts";
import { synonyms } from "./tree/names.ts";
import { shownName } from "./tree/translate.ts";

/** A procedure; or an upload, which has `maxBytes`, or a download, which has `mediaType`. */
export type Command = ProcedureDefinition &
  Partial<Pick<UploadDefinition, "maxBytes"> & Pick<DownloadDefinition, "mediaType">>;

/** Every procedure that is available over HTTP. Reading it builds the schemas of all features. */
export const commands: readonly Command[] = indexedProcedures.map(commandOf);

function commandOf({ contract, exportName }: IndexedProcedure): Command {
  const definition = Reflect.get(contracts[contract](), exportName) as Definition;
  if ("maxBytes" in definition) return { ...definition, effect: "write" };
  return "mediaType" in definition ? { ...definition, output: z.null(), effect: "read" } : definition;
}

/** The words name no command. `run` replaces the message with suggestions, which need all features. */
export class UnknownCommandError extends UsageError {
  override readonly name = "UnknownCommandError";
}

export interface FoundCommand {
  readonly procedure: Command;
  /** The arguments after the noun and the verb. */
  readonly words: readonly string[];
}

function proceduresOf(noun: string): readonly IndexedProcedure[] {
  const prefix = `${noun}.`;
  return indexedProcedures.filter(({ name }) => name.startsWith(prefix));
}

/** Finds a noun by its singular or plural. */
export function findNoun(word: string | undefined): string | undefined {
  return nouns.find((noun) => noun === word || noun === `${word}s`);
}

/** Finds the procedure for a declared `NOUN VERB`, or for `VERB NOUN` as in kubectl. @throws UnknownCommandError */
export function findCommand([first = "", second = "", ...words]: readonly string[]): FoundCommand {
  const [noun = "", verb] =
    findNoun(first) === undefined ? [findNoun(second), first] : [findNoun(first), second];
  const list = verb === "get" && words.length === 0 ? withVerb(noun, "list") : undefined;
  const procedure = list ?? withVerb(noun, verb);
  if (procedure === undefined) throw new UnknownCommandError(`There is no command “${first} ${second}”`);
  return { procedure: commandOf(procedure), words };
}

/** Whether a word is a verb of that noun, or stands for one. */
export function hasVerb(noun: string, word = ""): boolean {
  return withVerb(noun, word) !== undefined;
}

/** Whether the noun alone prints its list, and not its help. */
export function listsByDefault(noun: string): boolean {
  if (noun === "problems" || noun === "audit") return true;
  return proceduresOf(noun).length === 1 && hasVerb(noun, "list");
}

function withVerb(noun: string, verb: string): IndexedProcedure | undefined {
  const all = proceduresOf(noun);
  return (
    all.find((each) => each.name === `${noun}.${verb}` || each.verb === verb) ??
    all.find((each) => each.verb === synonyms.get(verb))
  );
}

export function nounOf(name: string): string {
  return name.slice(0, name.indexOf("."));
}

/** Such as `roles set` for the procedure `roles.put`. */
export function declaredName(procedure: string): string {
  return `${nounOf(procedure)} ${verbOf(procedure)}`;
}

/** The name that people see, such as `users roles set` for the procedure `roles.put`. */
export function commandName(procedure: string): string {
  return shownName(declaredName(procedure));
}

/** The verb that a feature declares for a procedure. */
export function verbOf(name: string): string {
  return optionsOf(name).verb ?? name.slice(name.indexOf(".") + 1);
}
