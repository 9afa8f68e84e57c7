// From the arguments of `apps up` and `apps plan` to their request.
import {
  type NameLookup,
  parseDuration,
  plainText,
  type readArguments,
  readTextFile,
  type Terminal,
  UsageError,
} from "@pi-controller/cli-kit";
import { HOUR_MS, listOf, MeshError, standardSelector } from "@pi-controller/schema";
import { type AppRequest, appRequestSchema, backupPolicySchema } from "../contract/index.ts";
import type { CollectedFiles } from "../files/index.ts";
import { checked, wholeNumber } from "./arguments.ts";
import type { planFlags } from "./flags.ts";
import { parseChoice } from "./mounts.ts";
import { parseWeb, WEB_FORM } from "./web.ts";

export type PlanValues = ReturnType<typeof readArguments<typeof planFlags>>["values"];

type Skipped = Partial<Pick<CollectedFiles, "skippedFolders">>;

const fields = appRequestSchema.shape;

/**
 * Reads the files and the flags that need no mesh. A setting that is not given is left out, so that it keeps its value.
 *
 * @throws UsageError; MeshError INVALID_ARGUMENT for the files
 */
export async function readRequest(
  words: readonly string[],
  values: PlanValues,
  terminal: Terminal,
): Promise<AppRequest & Skipped> {
  if (values.node !== undefined && values.labels !== undefined)
    throw new UsageError("Specify either --node or --labels, not both");
  if (values.profile !== undefined && values["no-profiles"] === true)
    throw new UsageError("Specify either --profile or --no-profiles, not both");
  const profiles = values["no-profiles"] === true ? [] : values.profile && listOf(values.profile);
  const settings = {
    profiles: checked("--profile", fields.profiles, profiles),
    labels: checked("--labels", fields.labels, values.labels && standardSelector(values.labels.join(","))),
    web: readWeb(values.web),
    domain: await readDomain(values),
    backup: readBackup(values),
    mounts: checked(
      "--mount",
      fields.mounts,
      values.mount && Object.fromEntries(values.mount.map(parseChoice)),
    ),
    waitSeconds: readWait(values["wait-seconds"]),
  };
  return { ...settings, ...(await readFiles([...words, ...(values.file ?? [])], values, terminal)) };
}

/** Adds the nodes and the backup target, which people give by name. @throws MeshError NOT_FOUND */
export async function withIds(
  request: AppRequest,
  values: PlanValues,
  names: NameLookup,
): Promise<AppRequest> {
  const idOf = (text: string | undefined) => (text === undefined ? undefined : names.id("node", text));
  const node = await idOf(values.node);
  const keeper = await idOf(values["backup-node"]);
  const typed = values["backup-target"];
  const target = typed === "none" || typed === "default" ? undefined : typed;
  if (request.backup === undefined || request.backup === null) return { ...request, node };
  const targetId =
    target === undefined ? request.backup.target : await names.id("backup target", target, keeper);
  return { ...request, node, backup: { ...request.backup, keeper, target: targetId } };
}

async function readFiles(
  paths: readonly string[],
  values: PlanValues,
  terminal: Terminal,
): Promise<
  Pick<AppRequest, "composeFiles" | "files" | "folder" | "keepFiles" | "name" | "overwrite"> & Skipped
> {
  const given = checked("--name", fields.name.optional(), values.name?.trim());
  const typed = values["keep-file"]?.map((path) => path.replace(/^\.\//, ""));
  const keepFiles = checked("--keep-file", fields.keepFiles, typed);
  if (paths.length === 0 && given !== undefined) return { name: given };
  const { readDiskProject } = await import("../files/disk-project.ts");
  const project = await readDiskProject(...paths);
  for (const remark of project.remarks) terminal.note(`${plainText(remark)}\n`);
  const name = given ?? project.name;
  if (name === undefined)
    throw new MeshError("INVALID_ARGUMENT", "The project's name has no letters or digits. Add --name NAME");
  const files = project.files.filter(({ path }) => keepFiles?.includes(path) !== true);
  return {
    name,
    composeFiles: project.composeFiles,
    files,
    folder: project.folder,
    keepFiles,
    overwrite: values.overwrite,
    skippedFolders: project.skippedFolders,
  };
}

function readWait(text: string | undefined): number | undefined {
  const ms = parseDuration(text ?? "");
  return wholeNumber(
    "wait-seconds",
    fields.waitSeconds.unwrap(),
    ms === undefined ? text : String(ms / 1_000),
  );
}

function readWeb(text: string | undefined): AppRequest["web"] {
  if (text === undefined) return undefined;
  const web = parseWeb(text);
  if (web === undefined) throw new UsageError(`--web ${WEB_FORM}; not “${text}”`);
  return web;
}

async function readDomain({ certificate, domain, key }: PlanValues): Promise<AppRequest["domain"]> {
  if (domain === undefined || domain === "none") {
    if ((certificate ?? key) !== undefined)
      throw new UsageError("--certificate and --key need --domain HOST");
    return domain === undefined ? undefined : null;
  }
  const { shape } = fields.domain.unwrap().unwrap();
  const host = checked("--domain", shape.host, domain.toLowerCase());
  if (certificate === undefined || key === undefined)
    throw new UsageError("--domain needs --certificate FILE and --key FILE");
  return {
    host,
    certificate: checked("--certificate", shape.certificate, await readPem("certificate", certificate)),
    key: checked("--key", shape.key, await readPem("key", key)),
  };
}

/** Drops the attributes that OpenSSL writes in front of the first block. */
async function readPem(flag: string, path: string): Promise<string> {
  // The error about a missing file would repeat the key.
  if (path.includes("-----BEGIN "))
    throw new UsageError(`--${flag} takes the name of a file, not its contents`);
  const text = await readTextFile(path);
  return text.slice(Math.max(0, text.indexOf("-----BEGIN ")));
}

function readBackup(values: PlanValues): AppRequest["backup"] {
  const { "backup-every": every, "backup-keep": keep, "backup-node": node, "backup-target": target } = values;
  const isGiven = (every ?? keep ?? node ?? target) !== undefined;
  if (values["no-backups"] === true) {
    if (isGiven) throw new UsageError("--no-backups cannot be combined with the other backup flags");
    return null;
  }
  if (!isGiven) return undefined;
  if (target === "default" && node !== undefined)
    throw new UsageError("--backup-target default cannot be combined with --backup-node");
  return {
    everyHours: every === undefined ? undefined : readHours(every),
    keep: wholeNumber("backup-keep", backupPolicySchema.shape.keep, keep),
    target: target === "none" ? null : undefined,
    ...(target === "default" && { isAutomatic: true }),
  };
}

function readHours(text: string): number {
  const hours = (parseDuration(text) ?? 0) / HOUR_MS;
  if (backupPolicySchema.shape.everyHours.safeParse(hours).success) return hours;
  throw new UsageError(`--backup-every must be whole hours from 1h to 30d, such as 6h or 7d, not “${text}”`);
}
