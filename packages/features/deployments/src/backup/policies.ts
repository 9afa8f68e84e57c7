import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import type { NodeId } from "@pi-controller/schema";
import { type DataBackupPolicy, DEFAULT_POLICY, dataBackupPolicies } from "../contract/backups.ts";
import { formerPolicies } from "../migrations/backup-policies.ts";

export type AppPolicy = DataBackupPolicy & { id: string };
export type Policies = ResourceStore<AppPolicy>;

interface PolicyPorts {
  readonly nodeOfTarget: (target: string) => NodeId | undefined;
  readonly isDeployed: (name: string) => boolean;
  /** Checks a policy of a home file or a backup. */
  readonly checkWhole: (policy: AppPolicy) => Promise<AppPolicy>;
}

export function createPolicies(
  context: ResourceContext,
  { checkWhole, isDeployed, nodeOfTarget }: PolicyPorts,
): Policies {
  return new ResourceStore(context, dataBackupPolicies, {
    // A restored policy waits for its app, by when the lost nodes have their successors.
    check: (policy, _before, call) => (call.isCarriedOver === true ? checkWhole(policy) : policy),
    isCautious: (policy) => policy?.enabled === true,
    restorable(policy, backup) {
      // A target implies its keeper, which may be another node by now.
      const keeper = policy.target === null ? policy.keeper : nodeOfTarget(policy.target);
      if (keeper === null || (keeper !== undefined && context.nodes.all().includes(keeper)))
        return { ...policy, keeper };
      if (backup !== undefined && policy.target === null) return { ...policy, keeper: null };
      return "Its node or backup target is no longer in the mesh. Choose another place for the backups";
    },
    file: { check: checkWhole },
    describe: ({ id }) => `Backup settings of the app ${id}`,
    recordKind: "deployment-backup-policy",
    backup: { labelOf: ({ id }) => `${id}/backups`, isSaved: ({ name }) => isDeployed(name) },
    formerly: formerPolicies,
  });
}

export function policyOf(policies: Pick<Policies, "find">, deployment: string): DataBackupPolicy {
  const { id: _id, ...policy } = policies.find(deployment)?.spec ?? { id: deployment, ...DEFAULT_POLICY };
  return policy;
}
