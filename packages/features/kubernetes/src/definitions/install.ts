import { type KubeClient, unlessNotFound } from "@pi-controller/kube";
import { GROUP, resourceKinds } from "../contract/index.ts";
import { deviceClasses } from "./device-classes.ts";
import { type DefinedObject, definitionFiles } from "./index.ts";

/** When the program was built whose definitions these are. */
const BUILT = `${GROUP}/built`;

interface Installed {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> };
}

const collections: Readonly<Record<string, string>> = {
  CustomResourceDefinition: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
  ClusterRole: "/apis/rbac.authorization.k8s.io/v1/clusterroles",
  ClusterRoleBinding: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
  Namespace: "/api/v1/namespaces",
  DeviceClass: "/apis/resource.k8s.io/v1/deviceclasses",
};

/**
 * Teaches a cluster the custom resources of pins, with their roles. Those of this program, or of one that was built later, stay as
 * they are: peers of two versions may lead in turns while a mesh is upgraded, and a new leader has no time to lose.
 *
 * @throws KubeError
 */
export async function installDefinitions(
  kube: Pick<KubeClient, "apply" | "get">,
  { buildDateMs }: { readonly buildDateMs: number },
): Promise<void> {
  const built = new Date(buildDateMs).toISOString();
  const builtOf = async (path: string) => {
    const installed = await kube.get<Installed>(path).catch(unlessNotFound);
    return installed?.metadata.annotations?.[BUILT] ?? "";
  };
  const [firstKind] = resourceKinds;
  const [firstClass] = deviceClasses;
  const marks = [
    `${collections["CustomResourceDefinition"]}/${firstKind.plural}.${GROUP}`,
    // Missing as well where Kubernetes has been upgraded since.
    pathOf(firstClass),
  ];
  if ((await Promise.all(marks.map(builtOf))).every((found) => found >= built)) return;
  // The one that says which they are comes last, so that all of them are there when it is.
  const objects = Object.values(definitionFiles).flat().toReversed();
  for (const object of objects.toSorted(
    (a, b) => Number(b.kind === "Namespace") - Number(a.kind === "Namespace"),
  )) {
    const { annotations, ...metadata } = { annotations: { [BUILT]: built }, ...object.metadata };
    const applied = kube.apply(pathOf(object), { ...object, metadata: { ...metadata, annotations } });
    // Pods have devices since Kubernetes 1.34 alone; the rest works before.
    await (object.kind === "DeviceClass" ? applied.catch(unlessNotFound) : applied);
  }
}

function pathOf({ kind, metadata: { name, namespace } }: DefinedObject): string {
  const collection = collections[kind] ?? `/api/v1/namespaces/${namespace}/${kind.toLowerCase()}s`;
  return `${collection}/${name}`;
}
