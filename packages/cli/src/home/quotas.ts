// The quotas of Kubernetes namespaces in a home file. Their clusters store them, so they are no resources of the mesh.
import { contracts } from "@pi-controller/catalog/contracts";
import { MeshError, parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { ifAllowed } from "../if-answered.ts";
import { changesBetween } from "../output/changes.ts";
import type { DeclaredItem } from "./declared.ts";
import type { Section } from "./section.ts";

const { deleteQuota, getQuota, isSameQuota, listQuotas, planQuota, requestOf, setQuota } =
  contracts.workloads;

const { cluster, createNamespace: _createNamespace, namespace, pods, ...amounts } = setQuota.input.shape;
/** Kubernetes rewrites an amount such as 1.1Gi in a form that `setQuota` refuses, so only an amount that is saved gets that check. */
const anyAmounts = Object.entries(amounts).map(([field, { description = "" }]) => [
  field,
  getQuota.output.shape.cpu.describe(description),
]);
const homeQuotaSchema = z.strictObject({
  cluster: cluster.describe("The cluster's name"),
  namespace,
  ...(Object.fromEntries(anyAmounts) as typeof amounts),
  pods,
});
type HomeQuota = z.infer<typeof homeQuotaSchema>;

function itemOf(quota: HomeQuota): DeclaredItem<HomeQuota> {
  // Without undefined fields.
  return {
    name: `${quota.cluster}/${quota.namespace}`,
    fields: JSON.parse(JSON.stringify(quota)) as HomeQuota,
  };
}

export const quotas: Section<DeclaredItem<HomeQuota>> = {
  key: "quotas",
  noun: "namespace quota",
  schema: homeQuotaSchema,
  keyFields: ["cluster", "namespace"],
  isInClusters: true,
  read: itemOf,
  write: ({ fields }) => fields,
  satisfies: (stored, wanted) => isSameQuota(stored.fields, wanted.fields),
  details: ({ fields }, before) => (before === undefined ? [] : changesBetween(before.fields, fields)),
  accessFor: (verb, { fields }) => ({
    verb: verb === "delete" ? verb : "update",
    resource: "quotas",
    name: fields.cluster,
  }),
  async load(mesh) {
    const { items = [], unreachable = [] } = (await ifAllowed(mesh.call(listQuotas, {}))) ?? {};
    // A file with only the quotas of the other clusters would later prune those of this one.
    for (const each of unreachable)
      throw new MeshError(
        "UNAVAILABLE",
        `Cannot read the quotas of cluster ${each.cluster}: ${each.message}`,
      );
    return items
      .filter(({ isManaged }) => isManaged)
      .map((quota) => itemOf({ cluster: quota.cluster, namespace: quota.namespace, ...requestOf(quota) }));
  },
  async preview(_mesh, quota) {
    planQuota(parseInput(setQuota.input, quota.fields, "quota"));
    return quota;
  },
  save: (mesh, { fields }) => mesh.call(setQuota, { ...fields, createNamespace: true }),
  remove: (mesh, { fields }) =>
    mesh.call(deleteQuota, { cluster: fields.cluster, namespace: fields.namespace }),
};
