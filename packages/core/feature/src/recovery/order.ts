/** Stands for every source that is not named. */
const OTHERS = "*";

/** Failed steps are tried again, so this order only saves passes, except where a comment says otherwise. */
const ORDER: readonly string[] = [
  "revocation",
  "lost-nodes",
  "name",
  "locks",
  "interfaces",
  // Rules and schedules take over the time zone and location that the mesh has when they are saved.
  OTHERS,
  "jobs",
  "devices",
  "boot-levels",
  "report-urls",
  "rules",
  // No output is switched on before its rules have had their turn.
  "outputs",
  "views",
  "tablets",
  "history",
  "cluster",
  "deployments",
  "apps",
  // It takes effect with the restart that may follow.
  "read-only-system",
  // A restore restarts its own node late, because the password and the kit's key do not survive that.
  "buses",
  // It would prevent that restart.
  "power",
];

/** Sorts backup parts and handovers by name. Those of equal rank keep their order. */
export function inRecoveryOrder<T extends { readonly name: string }>(all: readonly T[]): T[] {
  const rankOf = ({ name }: T): number => ORDER.indexOf(ORDER.includes(name) ? name : OTHERS);
  return all.toSorted((one, other) => rankOf(one) - rankOf(other));
}
