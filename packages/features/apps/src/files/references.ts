// Predicts which paths Compose will use, because files are chosen on a computer that has no Compose. Anything unexpected is
// skipped: the plan compares the prediction with Compose's own output.
import { parseGoYaml, type TypedNode } from "@pi-controller/runtime/yaml";
import { type AppFile } from "../contract/index.ts";
import { textOf } from "./content.ts";
import { folderOf, isWithin, resolvePath } from "./paths.ts";
import { interpolate, readEnvFile, type Variables } from "./variables.ts";

export interface Reference {
  readonly use: "compose" | "variables" | "labels" | "secret" | "config" | "mount";
  /** Relative to the app's folder, unless `place` is `host`. */
  readonly path: string;
  readonly place: "app" | "above" | "host";
  /** The path as the Compose file has it, before variables are replaced. */
  readonly written: string;
  /** The service that has the mount or file, if any. */
  readonly service?: string;
  /** The variables in the path that are not set. */
  readonly unset: readonly string[];
}

/** A Compose file, with what its paths are resolved against. */
interface Scope {
  readonly file: string;
  readonly folder: string;
  readonly variables: Variables;
}

/** What one Compose file says about a setting. */
interface Layer {
  readonly node: TypedNode;
  readonly scope: Scope;
}
type Settings = ReadonlyMap<string, readonly Layer[]>;

/** Stands for the app's folder on the node, whose path depends on the app's name. */
const APP_FOLDER = "/<app>";
/** Compose runs as root, in the app's folder. */
const ENVIRONMENT: Variables = new Map([
  ["HOME", "/root"],
  ["PWD", APP_FOLDER],
]);
/** Ends loops of `include` and `extends`. */
const MAX_LINKS = 512;
/** The colon in `${DATA:-./data}` does not end a mount's source. */
const SOURCE = /^(?:\$\{(?:\$\{[^{}]*\}|[^{}])*\}|[^:])*/;

const field = (node: TypedNode | undefined, key: string): TypedNode | undefined =>
  node?.kind === "map" ? node.entries.find((entry) => entry.key === key)?.value : undefined;
/** Most lists may also be written as their only item. */
const itemsOf = (node: TypedNode | undefined): readonly TypedNode[] =>
  node === undefined ? [] : node.kind === "list" ? node.items : [node];
const textsOf = (node: TypedNode | undefined): string[] =>
  itemsOf(node).flatMap((item) => (item.kind === "scalar" && item.value !== null ? [item.text] : []));
/** The text of an item that is either a text or has it in a field. */
const shortOrLong = (item: TypedNode, key: string): string[] => textsOf(field(item, key) ?? item);
const itemsIn = (layers: readonly Layer[] = []): Layer[] =>
  layers.flatMap(({ node, scope }) => itemsOf(node).map((item) => ({ node: item, scope })));
const textIn = (layer: Layer | undefined): string =>
  layer ? interpolate(textsOf(layer.node)[0] ?? "", layer.scope.variables).text : "";

/** Merges maps as Compose does: a later layer adds to the earlier ones, unless it has a tag. */
function merge(layers: readonly Layer[] = []): Settings {
  const settings = new Map<string, Layer[]>();
  for (const { node, scope } of layers) {
    for (const { key, tag, value } of node.kind === "map" ? node.entries : []) {
      const earlier = tag === "!override" ? [] : (settings.get(key) ?? []);
      earlier.push({ node: value, scope });
      settings.set(key, tag === "!reset" ? [] : earlier);
    }
  }
  return settings;
}

/**
 * Lists the paths that the services of all profiles use, following `include` and `extends` as far as `files` has them.
 * The first Compose file's `.env` is listed whether or not it exists.
 *
 * @param withUnused also list the files of variables and secrets that are mentioned, but that no service ends up with
 */
export function findReferences(
  composeFiles: readonly string[],
  files: readonly AppFile[],
  { withUnused = false } = {},
): Reference[] {
  return new ReferenceFinder(files).find(composeFiles, withUnused);
}

/** Whether Compose itself parses the file, and so needs it in UTF-8. Any other file must reach its container byte for byte. */
export function isParsedByCompose(path: string, references: readonly Reference[]): boolean {
  return references.some(
    (each) => each.path === path && ["compose", "variables", "labels"].includes(each.use),
  );
}

export function composeFilesAmong(files: readonly AppFile[], references: readonly Reference[]): AppFile[] {
  return files.filter((file) => references.some(({ path, use }) => use === "compose" && path === file.path));
}

class ReferenceFinder {
  readonly #files: readonly AppFile[];
  readonly #references: Reference[] = [];
  /** By the file's folder and path. */
  readonly #documents = new Map<string, Layer[]>();
  #links = 0;

  constructor(files: readonly AppFile[]) {
    this.#files = files;
  }

  find(composeFiles: readonly string[], withUnused: boolean): Reference[] {
    const root: Scope = { file: "", folder: "", variables: ENVIRONMENT };
    const variables = this.#variables([this.#add("variables", ".env", root)], ENVIRONMENT);
    for (const file of composeFiles)
      this.#references.push({ use: "compose", path: file, place: "app", written: file, unset: [] });
    const project = merge(composeFiles.flatMap((file) => this.#project({ file, folder: "", variables })));
    const declared = new Map([...project].map(([key, layers]) => [key, merge(layers)]));
    for (const [name, layers] of declared.get("services") ?? []) {
      const service = merge(layers.flatMap((layer) => this.#withBases(name, layer)));
      this.#addFiles(name, service, declared);
      this.#addMounts(name, service, declared.get("volumes"));
    }
    for (const document of withUnused ? [...this.#documents.values()].flat() : []) {
      const own = merge([document]);
      for (const [name, layers] of merge(own.get("services")))
        for (const layer of layers.flatMap((each) => this.#withBases(name, each)))
          this.#addFiles(name, merge([layer]));
      for (const layers of merge(own.get("secrets")).values())
        this.#addLast("secret", merge(layers).get("file"));
    }
    return this.#references;
  }

  #read(scope: Scope): Layer[] {
    const key = `${scope.folder}\n${scope.file}`;
    const layers =
      this.#documents.get(key) ?? parseGoYaml(this.#text(scope.file)).roots.map((node) => ({ node, scope }));
    this.#documents.set(key, layers);
    return layers.map(({ node }) => ({ node, scope }));
  }

  /** A file's documents, each after those that it includes. */
  #project(scope: Scope): Layer[] {
    if (this.#documents.has(`${scope.folder}\n${scope.file}`) || ++this.#links > MAX_LINKS) return [];
    return this.#read(scope).flatMap((layer) => [
      ...itemsOf(field(layer.node, "include")).flatMap((item) => this.#include(item, scope)),
      layer,
    ]);
  }

  #include(item: TypedNode, scope: Scope): Layer[] {
    const files = shortOrLong(item, "path").map((path) => this.#add("compose", path, scope).path);
    const [directory] = textsOf(field(item, "project_directory"));
    const folder =
      directory === undefined
        ? folderOf(files[0] ?? "")
        : locate(interpolate(directory, scope.variables).text, scope).path;
    const named = textsOf(field(item, "env_file")).map((path) => this.#add("variables", path, scope));
    const envFiles = named.length > 0 ? named : [this.#add("variables", ".env", { ...scope, folder })];
    const variables = this.#variables(envFiles, scope.variables);
    return files.flatMap((file) => this.#project({ file, folder, variables }));
  }

  /** A service's layer, after those that it extends. */
  #withBases(name: string, layer: Layer): Layer[] {
    const link = field(layer.node, "extends");
    if (link === undefined || ++this.#links > MAX_LINKS) return [layer];
    const [file] = textsOf(field(link, "file")).map(
      (path) => this.#add("compose", path, layer.scope, name).path,
    );
    const scope = file === undefined ? layer.scope : { ...layer.scope, file, folder: folderOf(file) };
    const services = merge(merge(this.#read(scope)).get("services"));
    const bases = services.get(textIn({ node: field(link, "service") ?? link, scope })) ?? [];
    return [...bases.flatMap((base) => this.#withBases(name, base)), layer];
  }

  #addFiles(name: string, service: Settings, declared?: ReadonlyMap<string, Settings>): void {
    for (const { node, scope } of itemsIn(service.get("env_file")))
      for (const path of shortOrLong(node, "path")) this.#add("variables", path, scope, name);
    for (const layer of itemsIn(service.get("label_file"))) this.#addLast("labels", [layer], name);
    for (const { node, scope } of itemsIn(service.get("security_opt"))) {
      const [, profile] = /^seccomp[:=](?!unconfined$|builtin$)(.+)/.exec(textsOf(node)[0] ?? "") ?? [];
      if (profile !== undefined) this.#add("config", profile, { ...scope, folder: "" }, name);
    }
    for (const use of ["secret", "config"] as const) {
      for (const { node, scope } of itemsIn(service.get(`${use}s`))) {
        const source = textIn({ node: field(node, "source") ?? node, scope });
        this.#addLast(use, merge(declared?.get(`${use}s`)?.get(source)).get("file"));
      }
    }
  }

  #addMounts(name: string, service: Settings, volumes: Settings | undefined): void {
    // A later mount replaces an earlier one that has the same target.
    const mounts = itemsIn(service.get("volumes")).map(mountOf);
    const byTarget = new Map(mounts.map((mount) => [resolvePath("", mount.target), mount]));
    for (const { isBind, scope, source, written } of byTarget.values()) {
      const options = merge(merge(volumes?.get(source)).get("driver_opts"));
      if (isBind) this.#add("mount", written, scope, name, source);
      else if (/\br?bind\b/.test(textIn(options.get("o")?.at(-1))))
        this.#addLast("mount", options.get("device"), name);
    }
  }

  #addLast(use: Reference["use"], layers: readonly Layer[] = [], service?: string): void {
    for (const { node, scope } of layers.slice(-1))
      for (const path of textsOf(node)) this.#add(use, path, scope, service);
  }

  #add(use: Reference["use"], written: string, scope: Scope, service?: string, resolved?: string): Reference {
    const { text, unset } = interpolate(written, scope.variables);
    const reference = {
      use,
      ...locate(resolved ?? text, scope),
      written,
      unset,
      ...(service && { service }),
    };
    this.#references.push(reference);
    return reference;
  }

  #variables(envFiles: readonly Reference[], outer: Variables): Variables {
    const own = readEnvFile(envFiles.map(({ path }) => this.#text(path)).join("\n"), outer);
    return new Map([...own.map(({ name, value }) => [name, value] as const), ...outer]);
  }

  #text(path: string): string {
    const file = this.#files.find((candidate) => candidate.path === path);
    return file === undefined ? "" : textOf(file);
  }
}

function locate(text: string, { folder }: Scope): Pick<Reference, "path" | "place"> {
  const isInApp = isWithin(text, APP_FOLDER);
  if (!isInApp && /^(?:[/~]|$)/.test(text)) return { path: text, place: "host" };
  const path = isInApp ? resolvePath("", text.slice(APP_FOLDER.length)) : resolvePath(folder, text);
  return { path, place: isWithin(path, "..") ? "above" : "app" };
}

/** An item of a service's `volumes`. Its source is a path, the name of a volume, or empty. */
function mountOf({ node, scope }: Layer) {
  if (node.kind !== "scalar") {
    const [type, source = "", target = ""] = ["type", "source", "target"].map((key) =>
      textIn(merge([{ node, scope }]).get(key)?.[0]),
    );
    return {
      scope,
      source,
      target,
      isBind: type === "bind",
      written: textsOf(field(node, "source"))[0] ?? "",
    };
  }
  const [written = ""] = SOURCE.exec(node.text) ?? [];
  const [source = "", target] = textIn({ node, scope }).split(":");
  const isPath = /^[./~]/.test(source) || interpolate(written, scope.variables).unset.length > 0;
  return { scope, source, written, target: target ?? source, isBind: target !== undefined && isPath };
}
