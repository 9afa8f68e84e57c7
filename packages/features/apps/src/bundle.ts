import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { canonicalJson } from "@pi-controller/document/definitions";
import * as z from "zod";
import {
  type AppFile,
  appFilesSchema,
  appPathSchema,
  MAX_APP_FILES,
  markSchema,
  pemSchema,
  projectSchema,
  variableChangeSchema,
} from "./contract/index.ts";

/** The bundle's file with the owner's choices for the mounts. See `mounts/choices.ts`. */
export const CHOICES_FILE = ".pi-controller-mounts.json";

export function withoutChoices(files: readonly AppFile[]): AppFile[] {
  return files.filter(({ path }) => path !== CHOICES_FILE);
}

export function inPathOrder(files: readonly AppFile[]): AppFile[] {
  return files.toSorted((one, other) => Number(one.path > other.path) - Number(one.path < other.path));
}

const keyPairSchema = z.object({ certificate: pemSchema, key: pemSchema });

export const MAX_OVERRIDES = 256;

/** A variable that was set or removed by itself, and so differs from the owner's file. See `deploy/overrides.ts`. */
const overrideSchema = z.object({
  file: appPathSchema,
  name: variableChangeSchema.shape.name,
  /** A digest of its value in the file that the owner last sent; null if that file lacks it. */
  sent: z.string().max(16).nullable(),
});
export type Override = z.infer<typeof overrideSchema>;

export const MAX_ORIGIN_MARKS = 12;
export const MAX_LOG_ENTRIES = 32;

/** Where a file's content has come from. See `deploy/origins.ts`. */
const originSchema = z.object({
  path: appPathSchema,
  /** The folders that have sent this content. Empty after an edit on the page. */
  folders: z.array(markSchema).max(MAX_ORIGIN_MARKS),
  /** The file's earlier versions, and the folders that have sent those. */
  outdated: z.array(markSchema).max(MAX_ORIGIN_MARKS),
  /** The marks of the lines that were last added (+) and removed (-), and of the folders that sent the file in between (@). */
  log: z.array(z.string().max(9)).max(MAX_LOG_ENTRIES).optional(),
});
export type Origin = z.infer<typeof originSchema>;

/** The secret part of a revision. It is stored only on the app's nodes and in its backups. */
export const bundleSchema = projectSchema.extend({
  /** Random, so that the digest cannot be used to guess a password in the files. */
  salt: z.string().regex(/^[0-9a-f]{32}$/),
  files: appFilesSchema,
  /** The CA for `NAME.local`; null until an admin has certified the name. */
  authority: keyPairSchema.nullable(),
  /** The user's certificate for their own domain. */
  domain: keyPairSchema.nullable(),
  /** Absent if there are none. A default would change the digests of stored bundles. */
  overrides: z.array(overrideSchema).max(MAX_OVERRIDES).optional(),
  /** Absent in the same way. Any folder may replace a file that has none. */
  origins: z.array(originSchema).max(MAX_APP_FILES).optional(),
});
export type Bundle = z.infer<typeof bundleSchema>;

/** The SHA-256 that ties a bundle to a signed record, in hexadecimal. */
export function bundleDigest(bundle: Bundle): string {
  return hash("sha256", canonicalJson({ ...bundle, kind: "app bundle" }));
}

/** By image name: the digest, in its registry or among the uploads, of the image that the app's data was last used with. */
export const pinsSchema = z.record(z.string().max(512), z.string().regex(/^sha256:[0-9a-f]{64}$/));
export type Pins = z.infer<typeof pinsSchema>;

/** Whether two bundles start the same containers. Their certificates and choices for mounts may differ. */
export function hasSameFiles(one: Bundle, other: Bundle): boolean {
  const essenceOf = ({ composeFiles, files, profiles }: Bundle) => [
    composeFiles,
    profiles,
    new Set(withoutChoices(files)),
  ];
  return isDeepStrictEqual(essenceOf(one), essenceOf(other));
}
