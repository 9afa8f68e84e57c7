import { hash } from "node:crypto";
import { type FormerEdit, formerSource } from "@pi-controller/feature/resources/migrations";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";

/** Packages and backup policies were signed JSON texts, which named their author. */
export function signedTexts(
  collection: string,
  read: (fields: Record<string, unknown>) => Pick<FormerEdit, "content" | "key" | "name">,
): ReturnType<typeof formerSource> {
  return formerSource(
    collection,
    () => {
      const fields = z.looseObject({
        createdBy: z.string(),
        createdAtMs: z.int().min(0).max(Date.UTC(9999, 0)),
      });
      return z
        .object({ text: z.string(), signature: z.string() })
        .transform((record) => ({ ...record, fields: parseJson(record.text) }))
        .pipe(z.object({ text: z.string(), signature: z.string(), fields }));
    },
    ({ fields: { createdAtMs, createdBy, ...fields }, signature, text }) => ({
      ...read(fields),
      signature,
      digest: hash("sha256", `${collection}\n${text}`),
      changedAt: new Date(createdAtMs).toISOString(),
      changedBy: createdBy,
    }),
  );
}
