// A template with its secrets in a backup. Its holders encrypt it with a key that follows from its secret salt.
import {
  dataKeyOf,
  digestOfSecret,
  type OpenedSecret,
  openData,
  type SealedData,
  sealData,
} from "@pi-controller/feature/secrets";
import { parseJson } from "@pi-controller/schema";
import { type PackedRevision, packedRevisionSchema, type SavedTemplate } from "../records.ts";
import { textOf } from "./revision-text.ts";

export function sealRevision(revision: PackedRevision): SealedData {
  return sealData(dataKeyOf(revision.salt), Buffer.from(JSON.stringify(revision)));
}

/** @returns the packed template, if it is the revision that an admin had signed; null as `openData` */
export function openRevision(
  { sealed }: SavedTemplate,
  secrets: readonly OpenedSecret[] | undefined,
): string | null | undefined {
  const opened = sealed && openData(secrets, sealed);
  if (!opened) return opened;
  const { data } = packedRevisionSchema.safeParse(parseJson(opened.toString()));
  return data !== undefined && digestOfSecret(textOf(data)) === sealed?.revision ? data.packed : undefined;
}
