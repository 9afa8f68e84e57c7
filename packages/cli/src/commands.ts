import { contracts } from "@pi-controller/catalog/pictl";
import type { Definition } from "@pi-controller/client/definitions";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import * as z from "zod";
import { type IndexedProcedure, indexedProcedures, type Place } from "./command-index.ts";

/** A procedure; or an upload, which has `maxBytes`, or a download, which has `mediaType`. */
export type Command = ProcedureDefinition &
  Partial<Pick<UploadDefinition, "maxBytes"> & Pick<DownloadDefinition, "mediaType">>;

/** Every procedure that is available over HTTP. Reading it builds the schemas of all features. */
export const commands: readonly Command[] = indexedProcedures.map(commandOf);

export function commandOf({ contract, exportName }: IndexedProcedure): Command {
  const definition = Reflect.get(contracts[contract](), exportName) as Definition;
  if ("maxBytes" in definition) return { ...definition, effect: "write" };
  return "mediaType" in definition ? { ...definition, output: z.null(), effect: "read" } : definition;
}

/** @param procedure its name, such as `roles.put` */
export function placeOf(procedure: string): Place {
  const indexed = indexedProcedures.find(({ name }) => name === procedure);
  if (indexed === undefined) throw new RangeError(`No feature declares the procedure ${procedure}`);
  return indexed.place;
}

/** Such as `users roles set` for the procedure `roles.put`. */
export function commandName(procedure: string): string {
  return placeOf(procedure).name;
}
