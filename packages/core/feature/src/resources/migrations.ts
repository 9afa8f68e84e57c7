// Reads the records of 0.4.0 and earlier as edits. See "Migrated records" in the README.
import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { parseJson } from "@pi-controller/schema";
import { isBounded, lineageSchema, plausibleLineage } from "@pi-controller/trust/lineage";
import * as z from "zod";
import type { Formerly } from "./behaviour.ts";
import { type Edit, type FormerSource, LOST_VERSION, MAIN, toOwnEdit } from "./edit.ts";
import type { OwnEdits } from "./own-edits.ts";

/** For the schema of an old record. No signature covered its lineage, so a malformed one must not hide the record. */
export const lineageField = { lineage: lineageSchema.refine(isBounded).optional().catch(undefined) };

/** What an old record says. Everything but its lineage must follow from what `digest` covers. */
export interface FormerEdit
  extends Pick<Edit, "authorName" | "content" | "digest" | "holders" | "name" | "parent" | "rights">,
    Partial<Pick<Edit, "changedAt" | "changedBy" | "part" | "revision">> {
  /** Its key in its collection, if that is not its name. */
  readonly key?: string;
  /** Null if it has none. */
  readonly signature: string | null;
  /** Left out if it has none. */
  readonly version?: number;
  readonly lineage?: unknown;
}

/** @param read returns undefined for a record of another kind */
export function formerSource<Old>(
  collection: string,
  schema: () => z.ZodType<Old>,
  read: (record: Old) => FormerEdit | undefined,
): FormerSource {
  // Most meshes have no such records, and each schema takes memory.
  let parser: z.ZodType<Old> | undefined;
  return {
    collection,
    read(former) {
      parser ??= schema();
      const { data } = parser.safeParse(former);
      const edit = data === undefined ? undefined : read(data);
      return edit && completed(edit, { source: collection, former: { ...former } });
    },
  };
}

/** The source, and the edits that had lost a conflict in its collection. */
export function withLostEdits(source: FormerSource): FormerSource[] {
  const collection = `lost-${source.collection}`;
  const read: FormerSource["read"] = (former) => {
    const edit = "record" in former ? source.read(Object(former.record) as object) : undefined;
    return edit && { ...edit, key: edit.digest };
  };
  return [source, { collection, read }];
}

/**
 * The source, and the deletions in the notes that 0.4.0 kept beside a collection without versions. They have no signature, so users are asked about them.
 * A note of another record than the one in force is an open conflict, until the next edit.
 * The remaining notes are read as the oldest deletions, which have no effect, so that the next edit removes them.
 *
 * @param nameOf gives the resource's name for a key of the collection
 */
export function withUnsignedDeletions(source: FormerSource, nameOf: (key: string) => string): FormerSource[] {
  const deletions = formerSource(
    `edits-${source.collection}`,
    () =>
      z.object({ id: z.string().max(64), key: z.string(), version: z.int().nullable(), record: z.unknown() }),
    ({ id, key, record, version }) => ({
      key: id,
      name: nameOf(key),
      version: record === null ? (version ?? 0) : 0,
      content: null,
      digest: `unsigned ${id}`,
      signature: null,
    }),
  );
  const read: FormerSource["read"] = (former) => {
    const note = deletions.read(former);
    const isEdit = note !== undefined && "record" in former && Reflect.get(former, "version") !== null;
    const edit = isEdit ? source.read(Object(former.record) as object) : undefined;
    if (note === undefined || edit === undefined) return note;
    return { ...edit, key: note.key, record: note.record, version: LOST_VERSION, lineage: undefined };
  };
  return [source, { ...deletions, read }];
}

/**
 * A setting that was signed without a version, and stored under the key `mesh`.
 *
 * @param options.signedAs the `kind` in its digest, which covered all other fields besides the signature
 * @param options.read makes the edit's content of those fields, if it differs
 */
export function formerSetting<Old extends object>(
  kind: string,
  {
    read = (content) => ({ content: content as FormerEdit["content"] }),
    schema,
    signedAs,
  }: {
    readonly signedAs: string;
    readonly schema: () => z.ZodType<Old>;
    readonly read?: (fields: Old) => Pick<FormerEdit, "changedAt" | "content">;
  },
): FormerSource[] {
  const source = formerSource(
    kind,
    () => z.intersection(schema(), z.object({ signature: z.string() })),
    ({ signature, ...fields }) => ({
      ...read(fields as Old),
      key: "mesh",
      name: kind,
      signature,
      digest: hash("sha256", canonicalJson({ ...fields, kind: signedAs })),
    }),
  );
  return withUnsignedDeletions(source, () => kind);
}

/** Stores the records of a node's old copy as accepted. They have the format of the kind's first source. */
export async function importOwnCopy(
  ownEdits: OwnEdits,
  kind: string,
  { sources: [source] }: Formerly,
  records: readonly unknown[],
): Promise<void> {
  const edits = records.flatMap((record) => source?.read(Object(record) as object) ?? []);
  if (edits.length > 0)
    await ownEdits.write(
      kind,
      edits.map((edit) => toOwnEdit(edit, true)),
    );
}

function completed(former: FormerEdit, record: Edit["record"]): Edit & { readonly key: string } {
  const signature = former.signature ?? "";
  const signedAtMs = signingTimeOf(signature);
  const { changedBy = "", key = former.name, part = MAIN, revision = 1, version = signedAtMs } = former;
  const changedAt = former.changedAt ?? new Date(signedAtMs).toISOString();
  const lineage = plausibleLineage({ version, lineage: lineageSchema.safeParse(former.lineage).data });
  return {
    ...former,
    id: former.name,
    key,
    part,
    version,
    lineage,
    revision,
    changedAt,
    changedBy,
    signature,
    record,
  };
}

/** Up to the year 9999, or it would be no date. */
const MAX_SIGNING_TIME_S = 253_402_300_799;

/** Unix time in ms, or 0 without a signature. */
function signingTimeOf(signature: string): number {
  const claims = parseJson(Buffer.from(signature.split(".")[1] ?? "", "base64url").toString());
  const issuedAt: unknown = Reflect.get(Object(claims) as object, "iat");
  return Number.isInteger(issuedAt)
    ? Math.min(Math.max(issuedAt as number, 0), MAX_SIGNING_TIME_S) * 1_000
    : 0;
}
