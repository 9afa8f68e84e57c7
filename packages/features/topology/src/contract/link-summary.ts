// How `pictl` and the web UI describe a link map.
import type { NodeId } from "@pi-controller/schema";
import type { Link, SurveyedNode } from "./links.ts";

export const linkLabels: Readonly<Record<Link["state"], string>> = {
  up: "up",
  "one-way": "one-way",
  broken: "broken",
  connecting: "connecting",
  offline: "node down",
};

export const reportTexts: Readonly<Record<SurveyedNode["report"], string>> = {
  answered: "answered",
  "no-answer": "did not respond",
  "not-asked": "not reached",
};

/** Whether a link fails although both of its nodes may be running. */
export function isFaulty({ state }: Link): boolean {
  return state === "broken" || state === "one-way";
}

/** The lower of the two ends' round-trip times, in ms: noise only ever adds to one. Null unless the link carries traffic. */
export function roundTripOf({ backward, forward, state }: Link): number | null {
  const times = [forward, backward].flatMap((view) => view?.roundTripMs ?? []);
  return times.length === 0 || state === "offline" ? null : Math.min(...times);
}

/** The median round-trip time of the links that have one, in ms. */
export function medianRoundTripOf(links: readonly Link[]): number | null {
  const times = links.flatMap((link) => roundTripOf(link) ?? []);
  return times.length === 0 ? null : median(times);
}

/** @param values at least one */
export function median(values: readonly number[]): number {
  const middle = values
    .toSorted((one, other) => one - other)
    .slice((values.length - 1) >> 1, (values.length >> 1) + 1);
  return middle.reduce((sum, value) => sum + value) / middle.length;
}

/** The failures that the ends of a link report, one phrase for each. */
export function failuresOf({ backward, forward, from, to }: Link, nameOf: (id: NodeId) => string): string[] {
  const ends = [
    { view: forward, self: from, other: to },
    { view: backward, self: to, other: from },
  ];
  return ends.flatMap(({ other, self, view }) => {
    if (view?.state !== "unreachable" && view?.state !== "inbound-only") return [];
    const verb = view.state === "unreachable" ? "reach" : "dial";
    return `${nameOf(self)} cannot ${verb} ${nameOf(other)}: ${view.reason ?? "no reason given"}`;
  });
}

/** Groups links by each of their two nodes. */
export function linksByNode(links: readonly Link[]): ReadonlyMap<NodeId, readonly Link[]> {
  const grouped = new Map<NodeId, Link[]>();
  for (const link of links) {
    for (const node of [link.from, link.to]) grouped.set(node, [...(grouped.get(node) ?? []), link]);
  }
  return grouped;
}

/** A data rate in the decimal units of networking, such as `94.1 Mbit/s`. */
export function formatBitRate(bitsPerSecond: number): string {
  if (bitsPerSecond >= 1e9) return `${(bitsPerSecond / 1e9).toFixed(2)} Gbit/s`;
  if (bitsPerSecond >= 1e6) return `${(bitsPerSecond / 1e6).toFixed(1)} Mbit/s`;
  return `${Math.round(bitsPerSecond / 1e3)} kbit/s`;
}
