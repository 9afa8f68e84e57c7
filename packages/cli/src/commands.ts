import { cli } from "@pi-controller/catalog/cli";
import { contracts } from "@pi-controller/catalog/contracts";
import type { FeatureCli } from "@pi-controller/cli-kit";
import { type Definition, definitionsOf } from "@pi-controller/client/definitions";
import { kinds } from "@pi-controller/client/kinds";
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import type { DownloadDefinition } from "@pi-controller/procedures/download";
import type { UploadDefinition } from "@pi-controller/procedures/upload";
import * as z from "zod";
import { declaredNameOf } from "./features.ts";
import { outline } from "./tree/outline.ts";

/** A procedure; or an upload, which has `maxBytes`, or a download, which has `mediaType`. */
export type Command = ProcedureDefinition &
  Partial<Pick<UploadDefinition, "maxBytes"> & Pick<DownloadDefinition, "mediaType">>;

/** A command's full name, and which help pages list it. */
export interface Place {
  /** Such as `users roles set`. */
  readonly name: string;
  readonly isHidden?: true;
  readonly isForClusterApps?: true;
}

/** Every procedure that is available over HTTP. */
export const commands: readonly Command[] = definitionsOf(contracts).map(commandOf);

const declarations: Readonly<Record<string, FeatureCli>> = cli;
const places: ReadonlyMap<string, Place> = new Map(
  Object.entries(contracts).flatMap(([feature, contract]) => {
    const declared = declarations[feature] ?? {};
    return definitionsOf({ contract }).map(({ name }) => {
      const usual = name.replace(
        /^(.+?)\./,
        (_, noun: string) => `${declared.nouns?.[noun] ?? usualNoun(noun)} `,
      );
      return [name, placeIn(declared, declaredNameOf(name) ?? usual)] as const;
    });
  }),
);

/** A kind that is no top-level word stands with the other things that all nodes share. */
function usualNoun(noun: string): string {
  const isTopLevel = Object.values(outline).some((words) => Object.hasOwn(words, noun));
  return !isTopLevel && kinds.some(({ kind }) => kind === noun) ? `mesh ${noun}` : noun;
}

export function placeIn({ hidden = [], isForClusterApps }: FeatureCli, name: string): Place {
  return {
    name,
    ...(hidden.includes(name) && { isHidden: true }),
    ...(isForClusterApps && /^apps \S+$/.test(name) && { isForClusterApps }),
  };
}

function commandOf(definition: Definition): Command {
  if ("maxBytes" in definition) return { ...definition, effect: "write" };
  return "mediaType" in definition ? { ...definition, output: z.null(), effect: "read" } : definition;
}

/** @param procedure its name, such as `roles.put` */
export function placeOf(procedure: string): Place {
  const place = places.get(procedure);
  if (place === undefined) throw new RangeError(`No feature declares the procedure ${procedure}`);
  return place;
}

/** Such as `users roles set` for the procedure `roles.put`. */
export function commandName(procedure: string): string {
  return placeOf(procedure).name;
}
