// Kubernetes ignores the size of a local volume when it chooses a node, so the plan has to find one with enough space.
import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import type { Eligibility } from "./eligibility.ts";
import type { PlanNode } from "./facts.ts";
import { mebibytes } from "./wording.ts";

const VOLUMES_FOLDER = "/var/lib/rancher/k3s/storage";
/** K3s evicts pods when less than this share of the disk is free. */
const EVICTION_THRESHOLD = 0.05;

/** @returns the bytes that new volumes can use on this machine, whether or not their folder exists yet */
export async function measureFreeStorage(folder = VOLUMES_FOLDER): Promise<number> {
  try {
    const { bavail, blocks, bsize } = await statfs(folder);
    return Math.max(0, Math.floor(bavail - blocks * EVICTION_THRESHOLD) * bsize);
  } catch (error) {
    if (folder === dirname(folder)) throw error;
    return measureFreeStorage(dirname(folder));
  }
}

export interface StorageNeed {
  /** The start of a sentence, such as `Function web`. */
  readonly subject: string;
  /** The bytes of the volumes that would be created on a node. */
  readonly bytesOn: (node: PlanNode) => number;
  readonly minNodes: number;
}

/**
 * Rules out the nodes that lack space. If too few remain, those with the most space stay, with a warning: a volume's size
 * is not enforced, and the app may never fill it. A node that did not report its space is assumed to have enough.
 */
export function withFreeStorage(
  { excluded, nodes }: Eligibility,
  { bytesOn, minNodes, subject }: StorageNeed,
): Eligibility & { readonly warnings: readonly string[] } {
  const freeOn = (node: PlanNode): number => node.freeStorageBytes ?? Number.POSITIVE_INFINITY;
  const tooFull = nodes.filter((node) => freeOn(node) < bytesOn(node)).sort((a, b) => freeOn(a) - freeOn(b));
  // A node that is down cannot take the place of a full one.
  const spare = nodes.filter(({ isAlive }) => isAlive).length - minNodes;
  const dropped = tooFull.slice(0, Math.max(0, spare));
  const shortage = (node: PlanNode): string =>
    `${mebibytes(freeOn(node))} of free storage, but ${mebibytes(bytesOn(node))} are needed`;
  return {
    nodes: nodes.filter((node) => !dropped.includes(node)),
    excluded: [...excluded, ...dropped.map((node) => `${node.name} (${shortage(node)})`)],
    warnings: tooFull
      .slice(dropped.length)
      .map((node) => `${subject} may fill the disk of ${node.name}, which has ${shortage(node)}.`),
  };
}
