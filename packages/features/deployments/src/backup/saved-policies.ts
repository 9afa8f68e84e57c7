// The backup settings in the deployments' part of the mesh's backups.
import {
  type Difference,
  describeChanges,
  type PartComparison,
  type PartRestoreRequest,
} from "@pi-controller/feature/backup";
import { type DataBackupPolicy, setDataBackupPolicy } from "../contract/backups.ts";
import type { SavedPolicy } from "../registry/backup-format.ts";

/** Each is called `NAME/backups`. If its keeper has left the mesh, any other node takes its place. */
export function comparePolicies(
  saved: readonly SavedPolicy[],
  policyOf: (deployment: string) => DataBackupPolicy,
  { calls, context, successorOf }: Pick<PartRestoreRequest, "calls" | "context" | "successorOf">,
): PartComparison {
  const nameOf = (deployment: string): string => `${deployment}/backups`;
  const differences = saved.flatMap(({ keeperName, name, policy: { keeper, ...others } }): Difference[] => {
    // A target decides its keeper.
    const policy =
      others.target === null
        ? { ...others, keeper: (keeper && successorOf(keeper, keeperName)) ?? null }
        : others;
    const change = describeChanges(policyOf(name), policy);
    const apply = () => calls.call(setDataBackupPolicy, { id: name, ...policy }, context);
    return change === undefined ? [] : [{ name: nameOf(name), change, apply }];
  });
  return { names: saved.map(({ name }) => nameOf(name)), differences };
}
