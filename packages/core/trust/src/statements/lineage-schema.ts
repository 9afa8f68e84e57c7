import * as z from "zod";

const editShape = { writer: z.string().max(16), version: z.int() };

const partEditSchema = z.object({
  ...editShape,
  value: z.looseObject({}).exactOptional(),
  /** See `PartEdit.grants`. */
  grants: z.array(z.tuple([z.string(), z.string()])).exactOptional(),
});

/** The edits that the author of a statement had seen. See "Concurrent edits" in the README. */
export const lineageSchema = z.object({
  /** Random, for one run of the peer that signed the statement. */
  writer: editShape.writer,
  /** A version vector: the last version of each writer that the statement builds on. */
  seen: z.record(editShape.writer, z.int()),
  /** Statements with this version or a lower one count as replaced, not as concurrent. */
  floor: z.int(),
  /** For a user or role, the last edit of each part. Concurrent edits are all listed, each with its fields as `value`. */
  parts: z.record(z.string(), z.array(partEditSchema).min(1)).optional(),
  /** For a user, the highest version of a second factor that the resets of their password have seen, or 0. */
  resetFactor: z.int().optional(),
});
export type Lineage = z.infer<typeof lineageSchema>;
