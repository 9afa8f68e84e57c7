// The backup parts that the house leaves empty. Any other empty part fails the test, as does one of these that has data.

/** These come back only with the whole mesh, so the list of parts that can be restored singly lacks them. */
export const ONLY_WHOLE: readonly string[] = [
  "backups",
  "clusters",
  "machines",
  "reservations",
  "unrestored",
];

export interface EmptyPart {
  readonly reason: string;
  /** The test that restores it instead. */
  readonly file: string;
  readonly title: string;
}

export const EMPTY_PARTS: Readonly<Record<string, EmptyPart>> = {
  apps: {
    reason: "It needs Docker",
    file: "packages/features/apps/src/registry/recovery.test.ts",
    title: "brings an app back with its data, from a backup %s the ids of its nodes",
  },
  clusters: {
    reason: "A cluster has backups of its own, and its restore is a further step",
    file: "test/integration/backups.test.ts",
    title: "is restored on new machines with its users, quotas, pins and clusters",
  },
  "emergency-stops": {
    reason: "A stop would keep the outputs off",
    file: "test/integration/backups.test.ts",
    title: "restores a stopped mesh without starting an output, and continues once the stop is cleared",
  },
  firewall: {
    reason: "A node that listens only on loopback, as these do, leaves its firewall to the owner",
    file: "packages/features/firewall/src/restoring.test.ts",
    title: "opens the new machine's own web and SSH ports when %s restores a firewall",
  },
  "service-offers": {
    reason: "It needs two clusters",
    file: "packages/features/workloads/src/offers/authority.test.ts",
    title: "is restored from a backup",
  },
  unrestored: {
    reason: "Only a half-restored mesh has it",
    file: "packages/features/backups/src/restoring/mesh-restore.test.ts",
    title: "finishes the restore that the backed-up mesh had not finished",
  },
};
