// A job's attachments: secrets, input files and output files.
import { procedure } from "@pi-controller/procedures/contract";
import { downloadProcedure } from "@pi-controller/procedures/download";
import { uploadProcedure } from "@pi-controller/procedures/upload";
import { nodeIdSchema, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import { MAX_JOB_FILE_BYTES, MAX_JOB_FILES } from "./file-limits.ts";

export { MAX_JOB_FILE_BYTES, MAX_JOB_FILES };

export const MAX_SECRETS = 32;
/** Size limit for all secret names and values of one job, as JSON. */
export const MAX_SECRETS_BYTES = 32 * 1024;
export const MAX_KEEPERS = 3;

export const secretNameSchema = z
  .string()
  .regex(/^[A-Za-z_][A-Za-z0-9_]{0,127}$/, "must be the name of an environment variable, such as API_KEY");

/** Secrets by the name of their environment variable. Only the request that submits a job contains them. */
export const secretValuesSchema = z
  .record(
    secretNameSchema,
    z.string().refine((value) => !value.includes("\0"), "must not contain a NUL character"),
  )
  .refine((values) => Object.keys(values).length <= MAX_SECRETS, `must be at most ${MAX_SECRETS} secrets`)
  .refine(
    (values) => new TextEncoder().encode(JSON.stringify(values)).byteLength <= MAX_SECRETS_BYTES,
    `must be at most ${MAX_SECRETS_BYTES / 1024} KiB in total, counting their names, as JSON`,
  );
export type SecretValues = z.infer<typeof secretValuesSchema>;

/** Placeholder for the secrets in a signed job. It reveals only their names. */
export const secretsBindingSchema = z.strictObject({
  names: z.array(secretNameSchema).max(MAX_SECRETS),
  digest: sha256Schema.describe("Hash of the values, with a salt that is as secret as they are"),
  keepers: z.array(nodeIdSchema).max(MAX_KEEPERS).describe("The nodes to ask for the secrets"),
});
export type SecretsBinding = z.infer<typeof secretsBindingSchema>;

/** A name in a job's working directory. It cannot be a path, a hidden file or a flag. */
export const jobFileNameSchema = z
  .string()
  .regex(
    /^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}$/,
    "must be a file name of at most 128 letters, digits, dots, dashes and underscores, not starting with a dot or dash",
  );

const fileBytesSchema = z
  .int()
  .min(0)
  .max(MAX_JOB_FILE_BYTES, `must be at most ${MAX_JOB_FILE_BYTES / 1024 ** 2} MiB`);
const uploadedFileSchema = z.strictObject({ sha256: sha256Schema, bytes: fileBytesSchema });
const areDistinct = (names: readonly string[]): boolean => new Set(names).size === names.length;

export const inputFileSchema = z.strictObject({ name: jobFileNameSchema, ...uploadedFileSchema.shape });
export type InputFile = z.infer<typeof inputFileSchema>;

export const inputFilesSchema = z
  .array(inputFileSchema)
  .max(MAX_JOB_FILES)
  .refine((files) => areDistinct(files.map(({ name }) => name)), "must not contain duplicate names");

export const outputNamesSchema = z
  .array(jobFileNameSchema)
  .max(MAX_JOB_FILES)
  .refine(areDistinct, "must not contain duplicate names");

export const uploadJobFile = uploadProcedure({
  name: "job-files.upload",
  summary: "Upload an input file for jobs",
  description:
    "The body is the file. A job names it in `inputs`, by the checksum and size in the response. " +
    "It is removed once no job has needed it for an hour.",
  input: z.strictObject({
    fileName: jobFileNameSchema.describe("The file to upload"),
    sha256: sha256Schema.optional().describe("Expected SHA-256 checksum of the file"),
  }),
  output: inputFileSchema,
  right: { verb: "create", resource: "job-execution" },
  changes: "state",
  http: { method: "PUT", path: "/api/v2/job-files/{fileName}", status: 201 },
  maxBytes: MAX_JOB_FILE_BYTES,
});

export const runReferenceSchema = z.strictObject({
  node: nodeIdSchema.describe("The node that ran the job"),
  run: z
    .string()
    .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/, "must be the id of a run")
    .describe("The id of the run"),
});

export const listOutputFiles = procedure({
  name: "job-files.list",
  summary: "List the output files of a finished run",
  input: runReferenceSchema,
  output: z.object({
    items: z.array(z.object({ name: jobFileNameSchema, bytes: fileBytesSchema })).max(MAX_JOB_FILES),
  }),
  right: { verb: "get", resource: "job-execution" },
  at: ({ node }) => node,
  errors: ["NOT_FOUND", "UNAVAILABLE"],
  http: { method: "GET", path: "/api/v2/nodes/{node}/job-runs/{run}/files" },
});

export const downloadOutputFile = downloadProcedure({
  name: "job-files.download",
  summary: "Download an output file of a finished run",
  input: runReferenceSchema.extend({ name: jobFileNameSchema.describe("The name of the file") }),
  right: { verb: "get", resource: "job-execution" },
  http: { method: "GET", path: "/api/v2/nodes/{node}/job-runs/{run}/files/{name}" },
  mediaType: "application/octet-stream",
});
