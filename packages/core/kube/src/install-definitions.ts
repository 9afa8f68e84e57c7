import { type KubeClient, unlessNotFound } from "./kube-client.ts";
import type { KubeObject } from "./objects.ts";

/** An object that the product installs into a cluster. */
export interface DefinedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

/** The objects that one feature installs. */
export interface Definitions {
  /** The feature's API group, which prefixes the label and annotation that mark the objects. */
  readonly group: string;
  readonly objects: readonly DefinedObject[];
}

/** The program that installs definitions. */
export interface Build {
  /** Such as `1.2.0`. */
  readonly version: string;
  /** In ms since 1970. It only orders builds of one version, because anybody can build an old release today. */
  readonly dateMs: number;
}

export interface InstallOptions {
  readonly definitions: Definitions;
  readonly build: Build;
}

/** The annotation with the `sortKey` of the program that installed an object. */
const builtKey = (group: string) => `${group}/built`;
/** The label by which installed objects are watched. */
const installedKey = (group: string) => `${group}/installed`;

/** The lists that contain all installed objects, and no others. */
export function installedLists({ group, objects }: Definitions): readonly string[] {
  return [...new Set(objects.map(collectionOf))].map(
    (path) => `${path}?labelSelector=${installedKey(group)}`,
  );
}

/**
 * Installs every definition that is missing or outdated. Those of a later build stay, because peers of two versions may lead in
 * turns during an upgrade.
 *
 * @returns kind and name of the objects that are being deleted, and can be put back only after that
 * @throws KubeError
 */
export async function installDefinitions(
  kube: Pick<KubeClient, "apply" | "get">,
  { build, definitions: { group, objects } }: InstallOptions,
): Promise<readonly string[]> {
  const built = sortKey(build);
  const found = await Promise.all(
    objects.map((object) => kube.get<KubeObject>(pathOf(object)).catch(unlessNotFound)),
  );
  const terminating = objects.filter((_, index) => found[index]?.metadata.deletionTimestamp !== undefined);
  const isBlocked = (object: DefinedObject) =>
    terminating.some(
      (other) =>
        other === object || (other.kind === "Namespace" && other.metadata.name === object.metadata.namespace),
    );
  for (const [index, object] of objects.entries()) {
    if (isBlocked(object) || isCurrent(found[index], group, built)) continue;
    const metadata = {
      ...object.metadata,
      annotations: { [builtKey(group)]: built },
      labels: { [installedKey(group)]: "true" },
    };
    const applied = kube.apply(pathOf(object), { ...object, metadata });
    // Kubernetes before 1.34 has no device classes, and before 1.30 no admission policies. Everything else works there.
    await (/^(DeviceClass|ValidatingAdmissionPolicy)/.test(object.kind)
      ? applied.catch(unlessNotFound)
      : applied);
  }
  return terminating.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
}

/** Later builds sort later as text. A stored key that is only a date sorts before the `v`. */
function sortKey({ dateMs, version }: Build): string {
  const padded = version.replace(/\d+/g, (digits) => digits.padStart(3, "0"));
  // A parenthesis sorts before the digits of a date, and so a release candidate before its release.
  return `v${padded.replace(/[-~](.*)/, " ($1)")} ${new Date(dateMs).toISOString()}`;
}

function isCurrent(installed: KubeObject | undefined, group: string, built: string): boolean {
  const { annotations = {}, labels = {} } = installed?.metadata ?? {};
  const installedBuild = annotations[builtKey(group)] ?? "";
  return installedBuild > built || (installedBuild === built && installedKey(group) in labels);
}

function collectionOf({ apiVersion, kind, metadata: { namespace } }: DefinedObject): string {
  const group = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
  const scope = namespace === undefined ? "" : `/namespaces/${namespace}`;
  return `${group}${scope}/${kind.toLowerCase().replace(/s$/, "se").replace(/y$/, "ie")}s`;
}

function pathOf(object: DefinedObject): string {
  return `${collectionOf(object)}/${object.metadata.name}`;
}
