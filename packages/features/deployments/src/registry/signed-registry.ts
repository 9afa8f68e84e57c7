// The registry's signed collections. Every peer loads this file, so it reads only the few fields that identify a record.
import { hash } from "node:crypto";
import {
  SignedCollection,
  type SignedCollectionComponents,
  type SignedCollectionOptions,
  type SignedValues,
} from "@pi-controller/feature/signed-collection";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { deleteDeployment } from "../contract/deployments.ts";
import type { DeploymentsContext } from "../ports.ts";
import {
  deletionsCollection,
  type RegistryCollection,
  revisionsCollection,
  type SignedRecord,
} from "./records.ts";

/** Clusters are assumed to have carried out a deletion of this age. */
const DELETION_APPLIED_WITHIN_MS = 30 * 24 * 3_600_000;

const entryHeaderSchema = z.object({
  name: z.string().max(256),
  number: z.int(),
  id: z.string(),
  createdAtMs: z.number().optional(),
  fallback: z.int().optional(),
  deletesObjects: z.boolean().optional(),
  deletesVolumes: z.boolean().optional(),
});

type Components = SignedCollectionComponents & Pick<DeploymentsContext, "calls" | "now">;

/** The identifying fields of a record, with the record itself. `contentReader` parses the rest. */
export type Header<Fields = unknown> = Fields & { readonly record: SignedRecord };
export type EntryHeader = Header<z.infer<typeof entryHeaderSchema>>;

export interface SignedRegistry {
  readonly revisions: SignedCollection<SignedRecord, EntryHeader>;
  readonly deletions: SignedCollection<SignedRecord, EntryHeader>;
}

export function createSignedRegistry(components: Components): SignedRegistry {
  const { calls, now } = components;
  const revisions: SignedRegistry["revisions"] = new SignedCollection(components, {
    ...storageOf(revisionsCollection, entryHeaderSchema),
    kind: "deployment",
    keyOf: revisionKey,
    describe: ({ name, number }) => `App ${name} (revision ${number})`,
    removerOf: (header, all) =>
      latestOf(header, all) === header
        ? (call) => calls.call(deleteDeployment, { id: header.name, deleteObjects: false }, call)
        : undefined,
    async isObsolete(header, all) {
      const latest = latestOf(header, all);
      if (((await deletions.get(header.name))?.number ?? 0) > header.number) return true;
      // Clusters roll back to the fallback automatically.
      return header !== latest && header.number !== latest.fallback;
    },
  });
  const deletions: SignedRegistry["deletions"] = new SignedCollection(components, {
    ...storageOf(deletionsCollection, entryHeaderSchema),
    kind: "deployment-deletion",
    keyOf: ({ name }) => name,
    describe: ({ deletesObjects, deletesVolumes, name }) =>
      `Deletion of the app ${name}${deletesObjects === true ? " and its stored objects" : ""}${deletesVolumes === true ? " and its volumes" : ""}`,
    async isObsolete({ createdAtMs = 0, name, number }) {
      const live = (await revisions.read()).inEffect.filter((revision) => revision.name === name);
      if (live.length > 0) return live.some((revision) => revision.number > number);
      return now() - createdAtMs > DELETION_APPLIED_WITHIN_MS;
    },
  });
  return { revisions, deletions };
}

export function revisionKey({ id, name, number }: Pick<EntryHeader, "id" | "name" | "number">): string {
  return `${name}/${number}/${id}`;
}

function storageOf<Fields extends object>(
  collection: RegistryCollection,
  headerSchema: z.ZodType<Fields>,
): Omit<SignedCollectionOptions<SignedRecord, Header<Fields>>, "describe" | "keyOf" | "kind"> {
  return {
    collection,
    inReview: "persists",
    // Including the collection's name keeps a signature from being valid for anything else.
    digestOf: ({ text }) => hash("sha256", `${collection.name}\n${text}`),
    parse(record) {
      const fields = headerSchema.safeParse(parseJson(record.text)).data;
      return fields && { ...fields, record };
    },
    rightsOf: () => [collection.right],
  };
}

/** The latest revision of the same deployment. An ignored one may be forged, so it does not replace one that is in effect. */
function latestOf(revision: EntryHeader, { ignored, inEffect }: SignedValues<EntryHeader>): EntryHeader {
  const isLater = (one: EntryHeader, other: EntryHeader) =>
    one.number > other.number || (one.number === other.number && one.id > other.id);
  return (ignored.includes(revision) ? [...inEffect, ...ignored] : inEffect)
    .filter(({ name }) => name === revision.name)
    .reduce((latest, each) => (isLater(each, latest) ? each : latest), revision);
}
