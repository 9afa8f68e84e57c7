// Exact probabilities for nodes that fail independently. An uptime is the probability that a node is up.
import { majorityOf } from "../store/engines.ts";

/** The probability that at least one of the nodes is up; 0 without nodes. */
export function anyUp(uptimes: readonly number[]): number {
  return 1 - uptimes.reduce((allDown, uptime) => allDown * (1 - uptime), 1);
}

/** The probabilities that exactly 0, 1, 2, ... of the nodes are up (the Poisson binomial distribution). */
export function upDistribution(uptimes: readonly number[]): number[] {
  return uptimes.reduce(
    (before, uptime) =>
      [...before, 0].map((chance, up) => chance * (1 - uptime) + (before[up - 1] ?? 0) * uptime),
    [1],
  );
}

/** The probability that more than half of the nodes are up; 0 without nodes. */
export function majorityUp(uptimes: readonly number[]): number {
  return Math.min(1, sum(upDistribution(uptimes).slice(majorityOf(uptimes.length))));
}

/** Whether an availability reaches the target, if there is one. Two nodes of 99% reach 99.99% in spite of rounding errors. */
export function meets(availability: number, target: number | undefined): boolean {
  return target === undefined || (target < 1 && 1 - availability <= (1 - target) * (1 + 1e-6));
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
