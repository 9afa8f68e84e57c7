// The procedures through which `pictl export` and `pictl apply` reach any kind, whatever its own routes look like.
import { passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { LARGE_BODY_BYTES, procedure } from "./procedure.ts";
import { keyShapeOf, type ResourceKind } from "./resource.ts";

export { accessOf } from "./right.ts";

/** The kind's `file.schema` checks it, so that the names of faulty fields are those of the file. */
const itemSchema = z.record(z.string(), z.unknown());
const revision = z.string().max(64).describe("The revision that the change builds on, or none");
const dryRun = z.boolean().optional();
/** Only for a kind that needs it, and not in a dry run. */
const password = passwordSchema.optional();
const emptySchema = z.strictObject({});
const listedSchema = z.object({ items: z.array(z.object({ item: itemSchema, revision })) });
/** `item` is what is stored, or in a dry run what would be. */
const savedSchema = z.object({ item: itemSchema, warnings: z.array(z.string()) });

function isWritable({ file, procedures }: ResourceKind): boolean {
  return file?.isWritable ?? procedures.set !== undefined;
}

/** What a home file has of one resource. It never has the secret, which a save then keeps. */
export function itemSchemaOf(kind: ResourceKind): z.ZodObject {
  const { file, key, secret, spec } = kind;
  if (file?.schema !== undefined) return file.schema;
  if (!isWritable(kind) && key.length > 0) return z.strictObject(keyShapeOf(kind));
  const omitted = [secret, ...(file?.omits ?? [])];
  const fields = Object.entries(spec.shape).filter(([field]) => !omitted.includes(field));
  return z.strictObject({ ...Object.fromEntries(fields), ...keyShapeOf(kind) });
}

/** They have the kind's own rights and kind of change, so the gateway checks and audits them like its other procedures. */
export function fileProcedures(kind: ResourceKind) {
  const { changes = "configuration", key, noun, rights } = kind;
  const path = `/api/v2/file-items/${kind.kind}`;
  const own = [path, ...key.map((field) => `{${field}}`)].join("/");
  // The handler leaves out those that the user may not get.
  const { name, namespace, resource, verb } = rights.get;
  const list = procedure({
    name: `${kind.kind}.export-items`,
    summary: `List each ${noun} for a home file`,
    input: emptySchema,
    output: listedSchema,
    right: { verb, resource, ...(name && { anyName: true }), ...(namespace && { namespace: { any: true } }) },
    effect: "read",
    http: { method: "GET", path, isInternal: true },
  });
  if (!isWritable(kind)) return { list };
  const keyShape = keyShapeOf(kind);
  const save = procedure({
    name: `${kind.kind}.apply-item`,
    summary: `Save the ${noun} of a home file`,
    input: z.strictObject({ ...keyShape, item: itemSchema, revision, dryRun, password }),
    output: savedSchema,
    right: rights.save,
    effect: "write",
    changes,
    // It may have a password, and its revision already keeps it from being saved twice.
    idempotency: "none",
    isUntimed: true,
    http: { method: "POST", path: own, maxBodyBytes: LARGE_BODY_BYTES, isInternal: true },
  });
  if (key.length === 0) return { list, save };
  const remove = procedure({
    name: `${kind.kind}.prune-item`,
    summary: `Delete the ${noun} that a home file lacks`,
    input: z.strictObject({ ...keyShape, revision }),
    output: z.null(),
    right: rights.delete,
    effect: "destructive",
    changes,
    http: { method: "DELETE", path: own, isInternal: true },
  });
  return { list, save, remove };
}
