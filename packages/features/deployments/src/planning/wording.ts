// Numbers and lists in a plan's sentences. Plans are stored, so lists are cut short.
import type { PlanNode } from "./facts.ts";

const MAX_LISTED = 6;
const MAX_DECIMALS = 10;
const ROUNDING_ERROR = 1e-15;

/** A fraction as a percentage, with three digits of its distance from 100%. It is rounded down, so it never overstates. */
export function percent(fraction: number): string {
  const decimals = Math.min(MAX_DECIMALS, Math.ceil(-Math.log10(Math.max(0, 1 - fraction))));
  const scale = 10 ** (decimals + 2);
  return `${Math.floor((fraction + ROUNDING_ERROR) * scale) / 10 ** decimals}%`;
}

/** A target as the user wrote it, unlike `percent`, which rounds. */
export function exactPercent(fraction: number): string {
  return `${Number((fraction * 100).toPrecision(15))}%`;
}

/** A probability with at most six significant digits. */
export function decimal(probability: number): string {
  return String(Number(probability.toPrecision(6)));
}

/** Such as `1 node` or `3 nodes`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** Such as `a, b and c`, or `a, b and 7 more`. */
export function listed(items: readonly string[]): string {
  const shown =
    items.length > MAX_LISTED
      ? [...items.slice(0, MAX_LISTED - 1), `${items.length - MAX_LISTED + 1} more`]
      : items;
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

/** Such as `pi-a (99%) and pi-b (99.9%)`. */
export function withUptimes(nodes: readonly PlanNode[]): string {
  return listed(nodes.map(({ name, uptime }) => `${name} (${percent(uptime)})`));
}

/** The end of a sentence that states an availability. */
export function againstTarget(target: number | undefined): string {
  return target === undefined ? "No target is set." : `The target is ${exactPercent(target)}.`;
}

export function mebibytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MiB`;
}
