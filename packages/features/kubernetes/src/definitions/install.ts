import { type KubeClient, unlessNotFound } from "@pi-controller/kube";
import { GROUP } from "../contract/index.ts";
import { type DefinedObject, definitionFiles } from "./index.ts";

/** The build date of the program that installed an object. */
const BUILT = `${GROUP}/built`;
/** The label by which installed objects are watched. */
const INSTALLED = `${GROUP}/installed`;

interface Installed {
  readonly metadata: {
    readonly annotations?: Readonly<Record<string, string>>;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
}

const definedObjects = Object.values(definitionFiles).flat();

/** The lists that contain all installed objects, and no others. */
export const installedLists: readonly string[] = [...new Set(definedObjects.map(collectionOf))].map(
  (collection) => `${collection}?labelSelector=${INSTALLED}`,
);

/**
 * Installs every definition that is missing or outdated. Those of a later build stay, because peers of two versions may lead in
 * turns during an upgrade.
 *
 * @returns kind and name of the objects that are being deleted, and can be put back only after that
 * @throws KubeError
 */
export async function installDefinitions(
  kube: Pick<KubeClient, "apply" | "get">,
  { buildDateMs }: { readonly buildDateMs: number },
): Promise<readonly string[]> {
  const built = new Date(buildDateMs).toISOString();
  const found = await Promise.all(
    definedObjects.map((object) => kube.get<Installed>(pathOf(object)).catch(unlessNotFound)),
  );
  const terminating = definedObjects.filter(
    (_, index) => found[index]?.metadata.deletionTimestamp !== undefined,
  );
  const isBlocked = (object: DefinedObject) =>
    terminating.some(
      (other) =>
        other === object || (other.kind === "Namespace" && other.metadata.name === object.metadata.namespace),
    );
  for (const [index, object] of definedObjects.entries()) {
    if (isBlocked(object) || isCurrent(found[index], built)) continue;
    const metadata = { ...object.metadata, annotations: { [BUILT]: built }, labels: { [INSTALLED]: "true" } };
    const applied = kube.apply(pathOf(object), { ...object, metadata });
    // Kubernetes before 1.34 has no device classes; everything else works there.
    await (object.kind === "DeviceClass" ? applied.catch(unlessNotFound) : applied);
  }
  return terminating.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
}

function isCurrent(installed: Installed | undefined, built: string): boolean {
  const { annotations = {}, labels = {} } = installed?.metadata ?? {};
  const installedBuild = annotations[BUILT] ?? "";
  return installedBuild > built || (installedBuild === built && INSTALLED in labels);
}

function collectionOf({ apiVersion, kind, metadata: { namespace } }: DefinedObject): string {
  const group = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
  const scope = namespace === undefined ? "" : `/namespaces/${namespace}`;
  return `${group}${scope}/${kind.toLowerCase()}${kind.endsWith("s") ? "es" : "s"}`;
}

function pathOf(object: DefinedObject): string {
  return `${collectionOf(object)}/${object.metadata.name}`;
}
