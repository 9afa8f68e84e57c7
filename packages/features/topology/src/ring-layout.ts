import type { NodeView } from "@pi-controller/schema";
import { REPLICAS_FLAG, type RingLayout, replicasSchema, WEIGHT_LABEL } from "./contract/index.ts";
import { VIRTUAL_NODES } from "./hash-ring.ts";
import { versionOf } from "./version.ts";

const DEFAULT_REPLICAS = 3;
const DEFAULT_WEIGHT = 1;
const MAX_WEIGHT = 8;

export type RingNode = Pick<NodeView, "id" | "name" | "labels">;

/**
 * Derives the ring's members and version. Liveness plays no part, because peers disagree about it.
 *
 * @param wantedReplicas unchecked; undefined for the default
 */
export function ringLayout(nodes: readonly RingNode[], wantedReplicas: unknown): RingLayout {
  const problems: string[] = [];
  const members = nodes
    .toSorted((one, other) => (one.id < other.id ? -1 : 1))
    .map(({ id, labels, name }) => {
      const given = readWeight(labels[WEIGHT_LABEL]);
      if (given === undefined) {
        problems.push(`The label ${WEIGHT_LABEL} of ${name} must be a number from 0 to ${MAX_WEIGHT}`);
      }
      const weight = given ?? DEFAULT_WEIGHT;
      return { id, weight, virtualNodes: Math.ceil(weight * VIRTUAL_NODES) };
    });
  const given = replicasSchema.safeParse(wantedReplicas ?? DEFAULT_REPLICAS);
  if (!given.success) problems.push(`The flag ${REPLICAS_FLAG} ${given.error.issues[0]?.message}`);
  const replicas = given.data ?? DEFAULT_REPLICAS;
  return { version: versionOf({ members, replicas }), replicas, members, problems };
}

/** @returns undefined if the label is invalid */
function readWeight(label: string | undefined): number | undefined {
  if (label === undefined) return DEFAULT_WEIGHT;
  return /^\d+(\.\d+)?$/.test(label) && Number(label) <= MAX_WEIGHT ? Number(label) : undefined;
}
