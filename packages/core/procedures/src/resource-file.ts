// The procedures through which `pictl export` and `pictl apply` reach any kind, whatever its own routes look like.
import { passwordSchema } from "@pi-controller/schema";
import * as z from "zod";
import { LARGE_BODY_BYTES, procedure } from "./procedure.ts";
import { keyShapeOf, type ResourceKind } from "./resource.ts";

export { accessOf } from "./right.ts";

/** The kind's `file.schema` checks it, so that the names of faulty fields are those of the file. */
const itemSchema = z.record(z.string(), z.unknown());
const revision = z.string().max(64).describe("The revision that the change builds on, or none");
/** The value of the item's `secretVariableOf`. Empty allows a change that costs the item its stored secret. */
const secret = z.string().max(16_384).optional();
/** Only for a kind that needs it. */
const password = passwordSchema.optional();
const emptySchema = z.strictObject({});
const listedSchema = z.object({ items: z.array(z.object({ item: itemSchema, revision })) });
/** `item` is what would be stored. */
const previewSchema = z.object({ item: itemSchema, losesSecret: z.boolean() });
const savedSchema = z.object({ warnings: z.array(z.string()) });

/** The environment variable from which `pictl apply` takes an item's secret, such as `PICTL_SECRET_ALERT_CHANNEL_PHONE`. */
export function secretVariableOf(noun: string, name = ""): string {
  return `PICTL_SECRET_${`${noun} ${name}`.trim().toUpperCase().replaceAll(/\W/g, "_")}`;
}

/** Whether every user may read it, as the time zone. */
export function isOpenToAllUsers({ procedures }: ResourceKind): boolean {
  return procedures.get?.right === "authenticated";
}

function isWritable({ file, procedures }: ResourceKind): boolean {
  return file?.isWritable ?? procedures.set !== undefined;
}

/** What a home file has of one resource. It never has the secret, which a save then keeps. */
export function itemSchemaOf(kind: ResourceKind): z.ZodObject {
  const { file, key, secret, spec } = kind;
  if (file?.schema !== undefined) return file.schema;
  const isInFile = (field: string): boolean =>
    isWritable(kind) || key.length === 0
      ? field !== secret && !file?.omits?.includes(field)
      : [...key, ...(file?.lists ?? [])].includes(field);
  const fields = Object.entries(spec.shape).filter(([field]) => isInFile(field));
  return z.strictObject({ ...Object.fromEntries(fields), ...keyShapeOf(kind) });
}

/** They have the kind's own rights and kind of change, so the gateway checks and audits them like its other procedures. */
export function fileProcedures(kind: ResourceKind) {
  const { changes = "configuration", file, key, noun, rights } = kind;
  const path = `/api/v2/file-items/${kind.kind}`;
  const own = [path, ...key.map((field) => `{${field}}`)].join("/");
  // The handler leaves out those that the user may not get.
  const { name, namespace, resource, verb } = rights.get;
  const mayGetAny = {
    verb,
    resource,
    ...(name && { anyName: true as const }),
    ...(namespace && { namespace: { any: true as const } }),
  };
  const list = procedure({
    name: `${kind.kind}.export-items`,
    summary: `List each ${noun} for a home file`,
    input: emptySchema,
    output: listedSchema,
    right: isOpenToAllUsers(kind) ? "authenticated" : mayGetAny,
    effect: "read",
    http: { method: "GET", path, isInternal: true },
  });
  if (!isWritable(kind)) return { list };
  const keyShape = keyShapeOf(kind);
  const request = z.strictObject({ ...keyShape, item: itemSchema, revision, secret });
  const preview = procedure({
    name: `${kind.kind}.preview-item`,
    summary: `Check the ${noun} of a home file`,
    input: request,
    output: previewSchema,
    right: rights.save,
    // The gateway refuses it wherever it would refuse the save, but does not audit it as a change.
    effect: "read",
    changes,
    http: { method: "POST", path: `${own}/preview`, maxBodyBytes: LARGE_BODY_BYTES, isInternal: true },
  });
  const save = procedure({
    name: `${kind.kind}.apply-item`,
    summary: `Save the ${noun} of a home file`,
    input: request.extend({ password }),
    output: savedSchema,
    right: rights.save,
    effect: "write",
    changes,
    // It may have a password, and its revision already keeps it from being saved twice.
    idempotency: "none",
    isUntimed: true,
    http: { method: "POST", path: own, maxBodyBytes: LARGE_BODY_BYTES, isInternal: true },
  });
  if (key.length === 0 || file?.isPruned === false) return { list, preview, save };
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
  return { list, preview, save, remove };
}
