import { type KubeApi, unlessConflict, unlessNotFound } from "@pi-controller/kube";
import type { KubeList, LimitRange, ResourceQuota } from "@pi-controller/kube/objects";
import { parseQuantity } from "@pi-controller/kube/quantity";
import { MeshError } from "@pi-controller/schema";
import type { Quota, QuotaRequest } from "../contract/index.ts";
import { type Amounts, planQuota } from "../contract/plan-quota.ts";
import { listPath } from "../kube-objects.ts";

/** The name of our ResourceQuota and LimitRange in a namespace. */
const NAME = "pi-controller";
const QUOTAS = "resourcequotas";
const LIMIT_RANGES = "limitranges";

interface Scope {
  readonly cluster: string;
  readonly namespace?: string | undefined;
}

/** Lists all ResourceQuotas, including those that were made with other tools. @throws KubeError */
export async function readQuotas(kube: KubeApi, { cluster, namespace }: Scope): Promise<Quota[]> {
  const [quotas, ranges] = await Promise.all([
    kube.get<KubeList<ResourceQuota>>(listPath("/api/v1", QUOTAS, namespace)),
    kube.get<KubeList<LimitRange>>(listPath("/api/v1", LIMIT_RANGES, namespace)),
  ]);
  const byNamespace = Map.groupBy(ranges.items, ({ metadata }) => metadata.namespace);
  return quotas.items.map((quota) =>
    describeQuota(cluster, quota, byNamespace.get(quota.metadata.namespace) ?? []),
  );
}

/** Creates or replaces a namespace's quota. Safe to repeat. @throws MeshError INVALID_ARGUMENT or NOT_FOUND; KubeError */
export async function writeQuota(kube: KubeApi, request: QuotaRequest): Promise<Quota> {
  const { cluster, createNamespace, namespace } = request;
  const { defaults, hard } = planQuota(request);
  if ((await kube.get(`/api/v1/namespaces/${namespace}`).catch(unlessNotFound)) === undefined) {
    if (!createNamespace) {
      throw new MeshError(
        "NOT_FOUND",
        `Cluster ${cluster} has no namespace ${namespace}: check the name, or use the option to create it`,
      );
    }
    await kube.create("/api/v1/namespaces", { metadata: { name: namespace } }).catch(unlessConflict);
  }
  const put = async <Stored>(plural: string, spec: object): Promise<Stored> => {
    const path = listPath("/api/v1", plural, namespace);
    const object = {
      metadata: { name: NAME, labels: { "app.kubernetes.io/managed-by": "pi-controller" } },
      spec,
    };
    return (
      (await kube.replace<Stored>(`${path}/${NAME}`, object).catch(unlessNotFound)) ??
      kube.create<Stored>(path, object)
    );
  };
  // The defaults come first, so that no pod is refused in between for lack of requests.
  const range = await put<LimitRange>(LIMIT_RANGES, {
    limits: [
      {
        type: "Container",
        defaultRequest: { cpu: defaults["requests.cpu"], memory: defaults["requests.memory"] },
        default: { memory: defaults["limits.memory"] },
      },
    ],
  });
  return describeQuota(cluster, await put<ResourceQuota>(QUOTAS, { hard }), [range]);
}

/** @throws MeshError NOT_FOUND if the namespace has no quota of ours; KubeError */
export async function removeQuota(
  kube: KubeApi,
  { cluster, namespace }: Pick<QuotaRequest, "cluster" | "namespace">,
): Promise<void> {
  const pathOf = (plural: string) => `${listPath("/api/v1", plural, namespace)}/${NAME}`;
  const quota = await kube.get(pathOf(QUOTAS)).catch(unlessNotFound);
  // An interrupted removal leaves only the LimitRange.
  if ((quota ?? (await kube.get(pathOf(LIMIT_RANGES)).catch(unlessNotFound))) === undefined) {
    throw new MeshError(
      "NOT_FOUND",
      `Namespace ${namespace} of cluster ${cluster} has no quota set by Pi-Controller`,
    );
  }
  await kube.delete(pathOf(QUOTAS));
  await kube.delete(pathOf(LIMIT_RANGES));
}

function describeQuota(
  cluster: string,
  { metadata, spec, status }: ResourceQuota,
  ranges: readonly LimitRange[],
): Quota {
  const prefixed = (prefix: string, amounts: Amounts = {}) =>
    Object.entries(amounts).map(([name, amount]) => [`${prefix}.${name}`, amount] as const);
  const defaults = ranges
    .flatMap((range) => range.spec.limits ?? [])
    .filter(({ type }) => type === "Container")
    .flatMap((limits) => [
      ...prefixed("requests", limits.defaultRequest),
      ...prefixed("limits", limits.default),
    ]);
  return {
    cluster,
    namespace: metadata.namespace,
    name: metadata.name,
    isManaged: metadata.name === NAME,
    resources: Object.entries(spec.hard ?? {}).map(([name, limit]) => {
      const used = status.used?.[name] ?? null;
      const ratio = parseQuantity(used ?? "0") / parseQuantity(limit);
      // A limit of zero is always used up.
      return { name, limit, used, ratio: Number.isFinite(ratio) ? ratio : 1 };
    }),
    defaults: Object.fromEntries(defaults),
  };
}
