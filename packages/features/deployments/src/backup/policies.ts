import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type { NodeId } from "@pi-controller/schema";
import { type DataBackupPolicy, DEFAULT_POLICY, dataBackupPolicies } from "../contract/backups.ts";
import { formerPolicies } from "../migrations/backup-policies.ts";

export type AppPolicy = DataBackupPolicy & { id: string };
export type Policies = ResourceStore<AppPolicy>;

/** @param checkTyped checks a policy of a home file */
export function createPolicies(
  context: ResourceContext,
  nodeOfTarget: (target: string) => NodeId | undefined,
  checkTyped: (policy: AppPolicy) => Promise<AppPolicy>,
): Policies {
  return new ResourceStore(context, dataBackupPolicies, {
    isCautious: (policy) => policy?.enabled === true,
    restorable(policy) {
      // A target implies its keeper, which may be another node by now.
      const keeper = policy.target === null ? policy.keeper : nodeOfTarget(policy.target);
      if (keeper === null || (keeper !== undefined && context.nodes.all().includes(keeper)))
        return { ...policy, keeper };
      return "Its node or backup target is no longer in the mesh. Choose another place for the backups";
    },
    file: { check: checkTyped },
    describe: ({ id }) => `Backup settings of the app ${id}`,
    recordKind: "deployment-backup-policy",
    // They are saved with their apps.
    backup: false,
    formerly: formerPolicies,
  });
}

export function policyOf(policies: Pick<Policies, "find">, deployment: string): DataBackupPolicy {
  const { id: _id, ...policy } = policies.find(deployment)?.spec ?? { id: deployment, ...DEFAULT_POLICY };
  return policy;
}
