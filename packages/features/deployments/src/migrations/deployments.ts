// Up to 0.4.0, each revision and deletion of a deployment was a record of its own.
import { hash } from "node:crypto";
import { type Edit, type Formerly, hasSeen } from "@pi-controller/feature/resources";
import { formerSource } from "@pi-controller/feature/resources/migrations";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { Entry } from "../registry/history.ts";

type EntryHeader = Pick<Entry, "id" | "kind">;

export const formerDeployments: Formerly = {
  sources: [entriesIn("deployment-revisions", "revision"), entriesIn("deployment-deletions", "deletion")],
  async standalone({ content }, history) {
    return { ...content, earlier: formerDigestsBefore(content?.["entry"] as EntryHeader, history) };
  },
};

/** The digests of the old records that the one with this entry follows, from the latest deletion on. */
export function formerDigestsBefore({ id, kind }: EntryHeader, history: readonly Edit[]): string[] {
  const formers = history.filter(({ record }) => "source" in record);
  const own = formers.find(({ lineage }) => lineage?.writer === writerOf(id));
  if (own === undefined || kind === "deletion") return [];
  const ancestors = formers.filter((edit) => hasSeen(own, edit)).sort((a, b) => a.version - b.version);
  const deletion = ancestors.findLastIndex(
    ({ content }) => (content?.["entry"] as EntryHeader | undefined)?.kind === "deletion",
  );
  return ancestors.slice(Math.max(deletion, 0)).map(({ digest }) => digest);
}

function entriesIn(collection: string, kind: "deletion" | "revision") {
  return formerSource(
    collection,
    () => {
      const unsigned = {
        clusters: z.array(z.string()).default([]),
        /** The ids of the recent entries that it follows, by number. */
        ancestors: z.record(z.string(), z.string()).default({}),
      };
      const entry = z.looseObject({
        kind: z.literal(kind),
        name: z.string(),
        number: z.int().min(1),
        id: z.string(),
        createdBy: z.string(),
        createdAtMs: z.int().min(0).max(Date.UTC(9999, 0)),
      });
      return z
        .looseObject({ text: z.string() })
        .transform((record) => ({ ...record, entry: parseJson(record.text) }))
        .pipe(z.object({ text: z.string(), signature: z.string(), entry, ...unsigned }));
    },
    ({ ancestors, clusters, entry, signature, text }) => {
      const { createdAtMs, createdBy, id, name, number } = entry;
      return {
        name,
        key: kind === "revision" ? `${name}/${number}/${id}` : name,
        content: { name, entry, clusters },
        version: number,
        revision: number,
        lineage: lineageOf(entry, ancestors),
        signature,
        digest: hash("sha256", `${collection}\n${text}`),
        changedAt: new Date(createdAtMs).toISOString(),
        changedBy: createdBy,
      };
    },
  );
}

/** Each entry is a writer of its own. It has seen its ancestors, and all entries from before those. */
function lineageOf({ id, number }: { id: string; number: number }, ancestors: Record<string, string>) {
  const seen = Object.entries(ancestors).map(([each, entryId]) => [writerOf(entryId), Number(each)] as const);
  const floor = seen.reduce((lowest, [, each]) => Math.min(lowest, each), number) - 1;
  return { writer: writerOf(id), seen: Object.fromEntries([...seen, [writerOf(id), number]]), floor };
}

/** The random part of a ULID. */
function writerOf(entryId: string): string {
  return entryId.slice(-16);
}
