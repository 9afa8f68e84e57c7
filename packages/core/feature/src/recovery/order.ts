/** Stands for every source that is not named. */
const OTHERS = "*";

/** Failed steps are tried again, so this order only saves passes, except where a comment says otherwise. */
const ORDER: readonly string[] = [
  "revocation",
  // No output may start before it.
  "emergency-stops",
  "lost-nodes",
  "name",
  "locks",
  // Rules and schedules take over the time zone and location that the mesh has when they are saved.
  OTHERS,
  // A job must find its files at its first run.
  "job-directories",
  "jobs",
  "devices",
  "report-urls",
  "rules",
  // No output is switched on before its rules have had their turn.
  "outputs",
  // They adopt the devices that were restored with their history, instead of making new ones.
  "node-templates",
  "views",
  "tablets",
  "history",
  // Other nodes ignore apps and K3s releases that are under review.
  "signatures",
  // The new node must have its taints when it joins, and no wiring of its own.
  "wiring",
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

/** Sensors on a bus work only after the restart, and should not have to wait for the apps. */
const WITH_EARLY_RESTART = ORDER.filter((name) => name !== "buses").toSpliced(
  ORDER.indexOf(OTHERS),
  0,
  "buses",
);

/**
 * Sorts backup parts and handovers by name. Those of equal rank keep their order.
 *
 * @param options.restartsEarly for a recovery that restarts only other nodes, and so keeps its password
 */
export function inRecoveryOrder<T extends { readonly name: string }>(
  all: readonly T[],
  { restartsEarly = false } = {},
): T[] {
  const order = restartsEarly ? WITH_EARLY_RESTART : ORDER;
  const rankOf = ({ name }: T): number => order.indexOf(order.includes(name) ? name : OTHERS);
  return all.toSorted((one, other) => rankOf(one) - rankOf(other));
}
