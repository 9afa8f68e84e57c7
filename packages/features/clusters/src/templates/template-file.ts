// The YAML file that describes a template.
import { parseTypedYaml, yamlText } from "@pi-controller/runtime/yaml";
import { MeshError, wrongFileKind } from "@pi-controller/schema";
import { MAX_TEMPLATE_BYTES, NO_TEMPLATE, templateNameSchema } from "../contract/index.ts";
import { MAX_MANIFESTS, manifestNameSchema } from "../contract/k3s-schemas.ts";
import { type Field, FileReader } from "./file-reader.ts";
import { inspectManifest } from "./inspect-manifest.ts";
import { allowedFlags } from "./k3s-flags.ts";
import { HIDDEN, readRegistries, withoutSecrets } from "./read-registries.ts";
import { readSettings } from "./read-settings.ts";
import { registriesText, SECTIONS, type Template, type TemplateManifest, withoutEmpty } from "./template.ts";

export const TOP_KEYS = ["name", "description", ...SECTIONS, "registries", "manifests"] as const;
export const MANIFEST_KEYS = ["name", "file", "content"] as const;
const ALL_KEYS = [...TOP_KEYS, ...MANIFEST_KEYS, ...allowedFlags.keys()];
const MAX_DESCRIPTION_LENGTH = 200;
/** Settings and registries reach the root helper in one request. */
const MAX_SETTINGS_BYTES = 32 * 1024;

export interface NamedTemplate {
  readonly name: string;
  readonly description: string;
  readonly template: Template;
}

export interface TemplateSource {
  readonly source: string;
  /** The texts of the manifests' files, by path. */
  readonly files: Readonly<Record<string, string>>;
}

/**
 * @param current returns the template that the file changes. Secrets and manifests that the file only names come from there
 * @throws MeshError INVALID_ARGUMENT with the line of each problem
 */
export async function readTemplateFile(
  { files, source }: TemplateSource,
  current: (name: string) => Template | undefined,
): Promise<NamedTemplate> {
  const reader = new FileReader();
  const fields = topFields(reader, source);
  const name = readName(reader, fields.name);
  const before = current(name);
  const description = readDescription(reader, fields.description);
  const template: Template = {
    all: readSettings(reader, fields.all, "all"),
    server: readSettings(reader, fields.server, "server"),
    agent: readSettings(reader, fields.agent, "agent"),
    registries: readRegistries(reader, fields.registries, before?.registries),
    manifests: await readManifests(reader, fields.manifests, { files, before }),
  };
  if (Buffer.byteLength(JSON.stringify({ ...template, manifests: [] })) > MAX_SETTINGS_BYTES)
    reader.report(
      { line: 1, path: "" },
      `Settings and registries must take at most ${MAX_SETTINGS_BYTES} bytes`,
    );
  reader.throwIfAny();
  return { name, description, template };
}

/** The paths of the files that a template's manifests refer to. @throws MeshError if the text is not a template file */
export function manifestFilesOf(source: string): readonly string[] {
  const reader = new FileReader();
  return reader.items(topFields(reader, source).manifests).flatMap((item) => {
    const { file } = manifestFields(reader, item);
    return (file && reader.text(file)) ?? [];
  });
}

/** Writes a file that `readTemplateFile` reads as the same template, as long as that is the current one. It has no secrets. */
export function templateFileText({ description, name, template }: NamedTemplate): string {
  const registries = registriesText({ ...template, registries: withoutSecrets(template.registries, HIDDEN) });
  const sections = withoutEmpty({
    ...Object.fromEntries(SECTIONS.map((section) => [section, template[section]])),
    registries: withoutEmpty(JSON.parse(registries ?? "{}") as Record<string, object>),
    manifests: template.manifests.map((manifest) => ({ name: manifest.name })),
  });
  return yamlText({ name, description: description || undefined, ...sections });
}

function topFields(reader: FileReader, source: string) {
  const { problems, root, topKeys } = parseTypedYaml(withoutByteOrderMark(source), ALL_KEYS);
  const otherKind = wrongFileKind(topKeys, "template");
  if (otherKind !== undefined) throw new MeshError("INVALID_ARGUMENT", `This ${otherKind}`);
  for (const { line, message } of problems) reader.report({ line, path: "" }, message);
  if (problems.length === 0 && root?.kind !== "map")
    reader.report({ line: 1, path: "A template" }, "must have a name, and sections such as server");
  const stray = root?.kind === "map" ? root.entries.find(({ key }) => isNested(key)) : undefined;
  if (stray !== undefined) {
    const section = allowedFlags.has(stray.key) ? "server, agent or all" : "registries";
    reader.report({ line: stray.line, path: stray.key }, `must be indented under ${section}`);
  }
  reader.throwIfAny();
  return reader.fields(root && { path: "", line: 1, node: root }, TOP_KEYS);
}

/** People start from K3s' own `config.yaml` or `registries.yaml`. */
function isNested(key: string): boolean {
  return allowedFlags.has(key) || key === "mirrors" || key === "configs";
}

function readName(reader: FileReader, field: Field | undefined): string {
  if (field === undefined) reader.report({ line: 1, path: "name" }, "is missing");
  const name = field && reader.text(field);
  if (field === undefined || name === undefined) return "";
  const problem = templateNameSchema.safeParse(name).error?.issues[0]?.message;
  if (problem !== undefined) reader.report(field, problem);
  if (name === NO_TEMPLATE) reader.report(field, `cannot be ${NO_TEMPLATE}, which stands for no template`);
  return name;
}

function readDescription(reader: FileReader, field: Field | undefined): string {
  if (field === undefined || (field.node.kind === "scalar" && field.node.text === "")) return "";
  const description = reader.text(field) ?? "";
  if (description.length > MAX_DESCRIPTION_LENGTH)
    reader.report(field, `must be at most ${MAX_DESCRIPTION_LENGTH} characters long`);
  return description;
}

/** A plain text stands for a file. */
function manifestFields(
  reader: FileReader,
  item: Field,
): Partial<Record<(typeof MANIFEST_KEYS)[number], Field>> {
  return item.node.kind === "scalar" ? { file: item } : reader.fields(item, MANIFEST_KEYS);
}

interface ManifestSources extends Pick<TemplateSource, "files"> {
  readonly before: Template | undefined;
}

async function readManifests(
  reader: FileReader,
  field: Field | undefined,
  sources: ManifestSources,
): Promise<TemplateManifest[]> {
  const manifests: TemplateManifest[] = [];
  const files = reader
    .items(field)
    .slice(0, MAX_MANIFESTS + 1)
    .map((item) => ({ item, found: findManifest(reader, item, sources) }));
  // Before any of them is parsed, which takes seconds.
  let bytes = 0;
  for (const [index, { found, item }] of files.entries()) {
    bytes += Buffer.byteLength(found?.text ?? "");
    if (index < MAX_MANIFESTS && bytes <= MAX_TEMPLATE_BYTES) continue;
    reader.report(
      item,
      `must be at most ${MAX_MANIFESTS} files, with ${MAX_TEMPLATE_BYTES / 1024 ** 2} MiB in all`,
    );
    return [];
  }
  for (const { found, item } of files) {
    if (found === undefined) continue;
    const place = { line: item.line, path: `The manifest ${found.name}` };
    if (manifests.some(({ name }) => name === found.name)) reader.report(place, "is listed twice");
    const inspected = "objects" in found ? found : await inspectManifest(found.text);
    if ("problem" in inspected) reader.report(place, inspected.problem);
    else manifests.push({ ...found, ...inspected });
  }
  return manifests;
}

/** @returns undefined after reporting a problem */
function findManifest(
  reader: FileReader,
  item: Field,
  { before, files }: ManifestSources,
): TemplateManifest | Pick<TemplateManifest, "name" | "text"> | undefined {
  const refuse = (message: string): undefined => {
    reader.report(item, message);
  };
  const fields = manifestFields(reader, item);
  const path = fields.file && reader.text(fields.file);
  const name = fields.name === undefined ? nameOfFile(path ?? "") : reader.text(fields.name);
  if (name === undefined || (fields.file !== undefined && path === undefined)) return undefined;
  const problem = manifestNameSchema.safeParse(name).error?.issues[0]?.message;
  if (problem !== undefined) return refuse(`need a name, which ${problem}`);
  const content = fields.content?.node;
  if (content !== undefined) {
    if (path !== undefined) return refuse("take either file or content, not both");
    if (content.kind !== "scalar") return refuse("take their content as text: write content: |");
    return { name, text: content.text };
  }
  if (path === undefined) {
    const kept = before?.manifests.find((manifest) => manifest.name === name);
    return kept ?? refuse(`need a file or content for ${name}, which the template does not have yet`);
  }
  if (URL.canParse(path) && path.includes("://")) return refuse("cannot be URLs: download the file first");
  // A browser does not reveal the folder of a file.
  const key = [path, fileNameOf(path)].find((each) => Object.hasOwn(files, each));
  const text = key === undefined ? undefined : files[key];
  if (text === undefined) return refuse(`refer to the file ${path}, which was not sent with the template`);
  return { name, text: withoutByteOrderMark(text) };
}

/** A program may send a file's text as it has read it. */
function withoutByteOrderMark(text: string): string {
  return text.replace(/^\uFEFF/, "");
}

function nameOfFile(path: string): string {
  return fileNameOf(path)
    .toLowerCase()
    .replace(/\.(ya?ml|json)$/, "")
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replaceAll(/^-|-$/g, "");
}

function fileNameOf(path: string): string {
  return path.split(/[/\\]/).at(-1) ?? path;
}
