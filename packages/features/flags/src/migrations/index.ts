import { hash } from "node:crypto";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSource } from "@pi-controller/feature/resources/migrations";
import { parseJson, timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

function revisionSchema() {
  return z.object({
    name: z.string(),
    number: z.int().positive(),
    /** The start of the previous revision's digest. */
    parent: z.string().length(16).nullable(),
    definition: z.looseObject({}).nullable(),
    changedAt: timestampSchema,
    changedBy: z.string(),
    node: z.string(),
  });
}

/** Each flag had its last ten revisions in the mesh document. */
const revisions = formerSource(
  "flag-revisions",
  () =>
    z
      .object({ text: z.string(), signature: z.string() })
      .transform((record) => ({ ...record, revision: parseJson(record.text) }))
      .pipe(z.object({ text: z.string(), signature: z.string(), revision: revisionSchema() })),
  ({ revision: { definition, node, number, ...revision }, signature, text }) => ({
    ...revision,
    key: `${revision.name}/${number % 10}/${node}`,
    revision: number,
    // The side with more changes won, and then the later one.
    version: number,
    signature,
    digest: hash("sha256", `flag revision\n${text}`),
    content: definition && { ...definition, name: revision.name },
  }),
);

export const formerFlags: Formerly = {
  sources: [revisions],
  backup(saved) {
    const schema = z.looseObject({
      flags: z.array(z.object({ name: z.string(), definition: z.looseObject({}) })),
    });
    const { data } = schema.safeParse(saved);
    return (
      data && { ...data, resources: data.flags.map(({ definition, name }) => ({ name, ...definition })) }
    );
  },
};
