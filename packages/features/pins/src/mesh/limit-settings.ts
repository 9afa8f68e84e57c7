import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import { reservationsIn } from "../collections.ts";
import { usageOf } from "../ledger/limits.ts";
import { POLICY, quotaKey } from "../settings/setting.ts";
import type { GpioUseCases } from "../use-cases.ts";
import { mayIn } from "./call-context.ts";
import type { GpioUseCaseComponents } from "./ports.ts";

type LimitUseCases = Pick<
  GpioUseCases,
  "quotas" | "quota" | "setQuota" | "removeQuota" | "policy" | "setPolicy"
>;
type Components = Pick<GpioUseCaseComponents, "documents" | "nodes" | "settings">;

/** The use cases for quotas and the safety policy, which are shared through the mesh document. */
export function limitSettings({ documents, nodes, settings }: Components): LimitUseCases {
  const allRecords = () => nodes.all().flatMap((node) => reservationsIn(documents.node(node), node));
  const tellRevision = (key: string, { tell }: CallContext) =>
    tell?.({ revision: settings.records.revisionOf(key) });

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

    /** @throws MeshError NOT_FOUND, also if the requester may not see it */
    quota(namespace, context) {
      const access = { verb: "list", resource: "gpio-quotas" } as const;
      demand(context.requester, { ...access, namespace: { any: true } });
      const quota = mayIn(context.requester, access)(namespace) ? settings.quotaOf(namespace) : undefined;
      if (quota === undefined) throw noQuota(namespace);
      tellRevision(quotaKey(namespace), context);
      return { ...quota, used: usageOf(allRecords(), namespace) };
    },

    /**
     * Existing grants are unaffected. Needs a mesh-wide right to quotas, so that a user with all rights in a namespace
     * cannot raise its limit.
     */
    async setQuota(quota, context) {
      demand(context.requester, { verb: "create", resource: "gpio-quotas" });
      await settings.setQuota(quota.namespace, quota, context);
      tellRevision(quotaKey(quota.namespace), context);
      return { ...quota, used: usageOf(allRecords(), quota.namespace) };
    },

    /** @throws MeshError NOT_FOUND */
    async removeQuota(namespace, context) {
      demand(context.requester, { verb: "delete", resource: "gpio-quotas" });
      if (settings.quotaOf(namespace) === undefined) throw noQuota(namespace);
      await settings.setQuota(namespace, null, context);
    },

    policy(context) {
      demand(context.requester, { verb: "get", resource: "gpio-policy" });
      tellRevision(POLICY, context);
      return settings.policy();
    },

    async setPolicy(policy, context) {
      demand(context.requester, { verb: "update", resource: "gpio-policy" });
      await settings.setPolicy(policy, context);
      tellRevision(POLICY, context);
      return policy;
    },
  };
}

function noQuota(namespace: string): MeshError {
  return new MeshError("NOT_FOUND", `Namespace ${namespace} has no quota`);
}
