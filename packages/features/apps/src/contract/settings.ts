// What users say about an app.
import { dnsLabelSchema, nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";

export const MAX_APP_FILES = 64;
/** In base64, one file fits into a request to the root helper. */
export const MAX_APP_FILE_BYTES = 64 * 1_024;
/** In base64, all files fit into one call between peers. */
export const MAX_APP_BYTES = 144 * 1_024;

export const appNameSchema = dnsLabelSchema.describe("The name of the app");
export const serviceNameSchema = z
  .string()
  .regex(/^\w[\w.-]{0,62}$/, "must be the name of a Compose service");
export const portSchema = z.int().min(1).max(65_535);
export const snapshotIdSchema = z.string().regex(/^[0-9a-f]{8,64}$/, "must be the id of a backup");
export const pemSchema = z.string().startsWith("-----BEGIN ", "must be in PEM format").max(12_288);

export const hostNameSchema = z
  .string()
  .max(253)
  .refine(
    (name) => name.includes(".") && name.split(".").every((label) => dnsLabelSchema.safeParse(label).success),
    "must be a host name in lower case, such as wiki.example.com",
  );

export const appPathSchema = z
  .string()
  .max(200)
  .refine(
    (path) => path.split("/").every((part) => /^(?!-|\.\.?$)[^\p{Cc}\\]+$/u.test(part)),
    "must be a path inside the app's folder, such as config/app.conf",
  );

/** The number of bytes that a base64 text encodes. */
const decodedBytes = (text: string): number => Math.floor((text.replace(/={1,2}$/, "").length * 3) / 4);

export const appFileSchema = z.strictObject({
  path: appPathSchema.describe("Relative to the Compose file"),
  content: z
    .base64()
    .refine(
      (text) => decodedBytes(text) <= MAX_APP_FILE_BYTES,
      `must be at most ${MAX_APP_FILE_BYTES / 1_024} KiB`,
    )
    .describe("The content, in base64"),
  isExecutable: z.boolean().default(false).describe("Whether the file is a program"),
  // A default would change the digests of stored bundles.
  mode: z
    .string()
    .regex(/^0[0246]{3}$/, "must be permissions to read and write, such as 0600")
    .optional()
    .describe("Who may read and write the file, such as 0600; 0644 by default"),
});
export type AppFile = z.infer<typeof appFileSchema>;

export const appFilesSchema = z
  .array(appFileSchema)
  .max(MAX_APP_FILES)
  .refine((files) => new Set(files.map(({ path }) => path)).size === files.length, "must not repeat a path")
  .refine(
    (files) => files.reduce((sum, { content }) => sum + decodedBytes(content), 0) <= MAX_APP_BYTES,
    `must be at most ${MAX_APP_BYTES / 1_024} KiB in total`,
  );

/** The arguments of Compose's `--file` and `--profile`. */
export const projectSchema = z.object({
  composeFiles: z
    .array(appPathSchema)
    .min(1)
    .max(8)
    .describe("The Compose files, in the order in which they are merged"),
  profiles: z
    .array(z.string().regex(/^\w[\w.-]{0,62}$/, "must be the name of a profile"))
    .max(16)
    .describe("The Compose profiles to enable"),
});

export const webSchema = z.object({
  service: serviceNameSchema.describe("The service that the app's name leads to"),
  port: portSchema.describe("The port inside its container"),
  scheme: z.enum(["http", "https"]).default("http").describe("The protocol on that port"),
});

export const backupPolicySchema = z.object({
  keeper: nodeIdSchema.describe("The node that stores the backups, or has the target's credentials"),
  target: z.string().max(64).nullable().describe("The id of a backup target; null for the keeper's own disk"),
  everyHours: z.int().min(1).max(720).describe("Hours between backups"),
  keep: z.int().min(1).max(365).describe("How many daily backups to keep. As many others are kept besides"),
  isAutomatic: z
    .boolean()
    .optional()
    .describe("Whether the mesh chooses `keeper` and `target`: its backup target, or else another node"),
});

export const MAX_MOUNTS = 256;
export const MOUNT_USES = ["backup", "rollback", "move"] as const;
export type MountUse = (typeof MOUNT_USES)[number];
export const mountUsesSchema = z.array(z.enum(MOUNT_USES)).max(MOUNT_USES.length);

export const projectNameSchema = z
  .string()
  .regex(/^[a-z0-9][a-z0-9_-]{0,127}$/, "must be the name of a Compose project");

export const variableChangeSchema = z.strictObject({
  name: z
    .string()
    .regex(/^[A-Za-z_][\w.-]{0,127}$/, "must be the name of a variable, such as DB_PASSWORD")
    .describe("The variable"),
  value: z
    .string()
    .max(16_384)
    .refine((value) => !value.includes("\0"), "must not contain a NUL character")
    .nullable()
    .describe("Its exact value, without quoting; null removes it"),
  file: appPathSchema
    .optional()
    .describe(
      "By default, the file that has it. A new one goes into the only file of variables, or else .env",
    ),
});
export type VariableChange = z.infer<typeof variableChangeSchema>;

/** A short digest of a folder's place, or of a file's version. */
export const markSchema = z.string().regex(/^[0-9a-f]{8}$/);

/** An omitted field keeps its value, or gets its default in a new app. */
export const appRequestSchema = z.strictObject({
  name: appNameSchema,
  files: appFilesSchema.optional().describe("The Compose file, its .env, and the small files beside them"),
  keepFiles: z
    .array(appPathSchema)
    .max(MAX_APP_FILES)
    .optional()
    .describe("Files to take over from the current revision"),
  keepSecrets: z
    .boolean()
    .optional()
    .describe("Also take over the secret files that are needed and not sent, such as .env. True by default"),
  folder: z
    .strictObject({
      id: markSchema.describe("The same for each request from this folder"),
      downloaded: z
        .array(markSchema)
        .max(MAX_APP_FILES + 1)
        .describe("The versions that it was downloaded with, and the id that it had then"),
    })
    .optional()
    .describe("Where the files are from. A folder is refused if it would revert a change from elsewhere"),
  overwrite: z.boolean().optional().describe("Take the folder's files even if they revert such a change"),
  ...projectSchema.partial().shape,
  node: nodeIdSchema.optional().describe("Run on this node. By default, a new app runs where it fits"),
  labels: z
    .string()
    .min(1)
    .max(1_024)
    .optional()
    .describe("Run on each node that has these labels, such as room=garden"),
  web: webSchema
    .strict()
    .nullable()
    .optional()
    .describe("What the app's name leads to; null for nothing. By default, the likeliest web port"),
  domain: z
    .strictObject({
      host: hostNameSchema.describe("Your own host name for the app"),
      certificate: pemSchema.describe("Its certificate chain"),
      key: pemSchema.describe("The certificate's private key"),
    })
    .nullable()
    .optional()
    .describe("A name besides NAME.local; null removes it"),
  backup: backupPolicySchema
    .partial()
    .strict()
    .nullable()
    .optional()
    .describe(
      "Null turns backups off. By default, 14 daily backups are kept on the mesh's backup target, or else on another node",
    ),
  mounts: z
    .record(z.string().min(1).max(1_024), mountUsesSchema.nullable())
    .refine((mounts) => Object.keys(mounts).length <= MAX_MOUNTS, `must have at most ${MAX_MOUNTS} entries`)
    .optional()
    .describe(
      "When to copy each mount, by its source, such as ./library. An empty list leaves it alone, and null restores its default",
    ),
  waitSeconds: z
    .int()
    .min(5)
    .max(3_600)
    .optional()
    .describe("How long the app may take to become healthy; 300 by default"),
  variables: z
    .array(variableChangeSchema)
    .max(64)
    .optional()
    .describe("Changes to single variables in .env or an env_file"),
  adopt: projectNameSchema
    .optional()
    .describe("Take over this Compose project on `node`, with its files, images and data"),
});
export type AppRequest = z.infer<typeof appRequestSchema>;
