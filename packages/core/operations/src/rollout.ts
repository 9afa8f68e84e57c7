// Plans going through nodes in batches, as upgrades, updates and restarts do. Batches are only dependencies between steps.
import type { PlannedStep } from "./use-cases.ts";

/** A step that does not say yet which ones it waits for. */
export type Step = Omit<PlannedStep, "after">;

/** For each node of a batch, its steps in their order. */
export type Batch = readonly (readonly Step[])[];

export interface BatchOptions<Node> {
  readonly batchSize: number;
  readonly isAlone: (node: Node) => boolean;
}

/** Groups nodes in their order. The first node is alone, so that a bad change fails on no other. */
export function batchesOf<Node>(
  nodes: readonly Node[],
  { batchSize, isAlone }: BatchOptions<Node>,
): Node[][] {
  const batches: Node[][] = [];
  for (const node of nodes) {
    const batch = batches.length > 1 ? batches.at(-1) : undefined;
    if (batch !== undefined && batch.length < batchSize && ![...batch, node].some(isAlone)) batch.push(node);
    else batches.push([node]);
  }
  return batches;
}

/**
 * The nodes of a batch work concurrently, once the batch before has finished. No batch may be empty.
 *
 * @example inBatches([concurrently(downloads), [[installOnA, restartA]], [[installOnB], [installOnC]]])
 */
export function inBatches(batches: readonly Batch[]): PlannedStep[] {
  return batches.flatMap((batch, position) => {
    const before = batches[position - 1]?.flatMap((steps) => steps.slice(-1)) ?? [];
    return batch.flatMap((steps) =>
      steps.map((step, index) => ({
        ...step,
        after: (index === 0 ? before : steps.slice(index - 1, index)).map(({ id }) => id),
      })),
    );
  });
}

export function concurrently(steps: readonly Step[]): Batch {
  return steps.map((step) => [step]);
}

export function oneAtATime(steps: readonly Step[]): PlannedStep[] {
  return inBatches([[steps]]);
}
