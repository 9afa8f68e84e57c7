import { demand } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { reservationsIn } from "../collections.ts";
import { usageOf } from "../ledger/limits.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { mayIn } from "./call-context.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type LimitUseCases = Pick<GpioUseCases, "quotas" | "setQuota" | "removeQuota" | "policy" | "setPolicy">;
type Components = Pick<GpioUseCaseComponents, "documents" | "nodes" | "settings">;

/** The use cases for quotas and the safety policy, which are shared through the mesh document. */
export function limitSettings({ documents, nodes, settings }: Components): LimitUseCases {
  const allRecords = () => nodes.all().flatMap((node) => reservationsIn(documents.node(node), node));

  return {
    /** Lists only the quotas that the requester may see. */
    quotas({ requester }) {
      const access = { verb: "list", resource: "gpio-quotas" } as const;
      demand(requester, { ...access, namespace: { any: true } });
      const isShown = mayIn(requester, access);
      // One pass over the records, however many quotas there are.
      const recordsOf = Map.groupBy(allRecords(), ({ namespace }) => namespace);
      const shown = settings.quotas().filter(({ namespace }) => isShown(namespace));
      return shown.map((quota) => ({ ...quota, used: usageOf(recordsOf.get(quota.namespace) ?? [], null) }));
    },

    /**
     * Existing grants are unaffected. Needs a mesh-wide right to quotas, so that a user with all rights in a namespace
     * cannot raise its limit.
     */
    async setQuota(quota, context) {
      demand(context.requester, { verb: "create", resource: "gpio-quotas" });
      await settings.setQuota(quota.namespace, quota, context);
      return { ...quota, used: usageOf(allRecords(), quota.namespace) };
    },

    /** @throws MeshError NOT_FOUND */
    async removeQuota(namespace, context) {
      demand(context.requester, { verb: "delete", resource: "gpio-quotas" });
      if (settings.quotaOf(namespace) === undefined) {
        throw new MeshError("NOT_FOUND", `Namespace ${namespace} has no quota`);
      }
      await settings.setQuota(namespace, null, context);
    },

    policy({ requester }) {
      demand(requester, { verb: "get", resource: "gpio-policy" });
      return settings.policy();
    },

    async setPolicy(policy, context) {
      demand(context.requester, { verb: "update", resource: "gpio-policy" });
      await settings.setPolicy(policy, context);
      return policy;
    },
  };
}
