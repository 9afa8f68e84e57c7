import type { GpioMode, NodeGpio } from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import type { NodePinsView } from "../ports.ts";

const STOPPED = "an emergency stop stands";

export interface Candidate {
  readonly node: NodeId;
  readonly kubeName: string;
  /** Undefined when Kubernetes does not list it. */
  readonly labels: Readonly<Record<string, string>> | undefined;
  /** What its owner says of the header; a reason, for people, when it does not say. */
  readonly pins: NodePinsView | string;
  /** Resources that were promised there since then. */
  readonly promised: ReadonlySet<string>;
}

export interface Placement {
  /** As a reservation has it. */
  readonly resource: string;
  readonly mode: GpioMode;
  readonly nodeSelector: Readonly<Record<string, string>>;
  /** Nodes that have refused it, with their reasons. */
  readonly refusals: ReadonlyMap<NodeId, string>;
}

/**
 * Pure: which node gets an object: one with the labels, whose pin is free and can do it; of several the one that holds least. Its
 * owner has the last word.
 *
 * @returns a reason, for people, when there is none
 */
export function chooseNode(placement: Placement, candidates: readonly Candidate[]): Candidate | string {
  const judged = candidates.map((candidate) => ({ candidate, obstacle: obstacleAt(placement, candidate) }));
  const [best] = judged
    .filter(({ obstacle }) => obstacle === undefined)
    .map(({ candidate }) => candidate)
    .toSorted((a, b) => heldAt(a) - heldAt(b) || (a.kubeName < b.kubeName ? -1 : 1));
  if (best !== undefined) return best;
  const reasons = Map.groupBy(judged, ({ obstacle }) => obstacle);
  const list = [...reasons].map(
    ([reason, nodes]) => `${nodes.map(({ candidate }) => candidate.kubeName).join(", ")}: ${reason}`,
  );
  return list.length === 0
    ? "The cluster has no node that runs Pi-Controller"
    : `No node fits. ${list.join("; ")}`;
}

/** Whether a node would do if it were not for an emergency stop. */
export function awaitsStop(placement: Placement, candidates: readonly Candidate[]): boolean {
  return candidates.some((candidate) => obstacleAt(placement, candidate) === STOPPED);
}

export function matchesSelector(
  labels: Candidate["labels"],
  nodeSelector: Placement["nodeSelector"],
): boolean {
  return missingLabel(labels, nodeSelector) === undefined;
}

function missingLabel(labels: Candidate["labels"], nodeSelector: Placement["nodeSelector"]) {
  return Object.entries(nodeSelector).find(([name, value]) => labels?.[name] !== value);
}

/** How it is called whatever way it was written, for nodes whose pins are known. */
export function promisedName(resource: string, pins: Candidate["pins"]): string {
  const gpio = typeof pins === "string" ? undefined : headerPinOf(resource, pins.header)?.gpio;
  return gpio === undefined || gpio === null ? resource : `GPIO${gpio}`;
}

function heldAt({ pins, promised }: Candidate): number {
  const held =
    typeof pins === "string" ? 0 : pins.header.filter(({ reservation }) => reservation !== null).length;
  return held + promised.size;
}

/** Why a node does not come into question, for people. */
function obstacleAt({ mode, nodeSelector, refusals, resource }: Placement, candidate: Candidate) {
  const { labels, node, pins, promised } = candidate;
  if (labels === undefined) return "not listed by Kubernetes";
  const missing = missingLabel(labels, nodeSelector);
  if (missing !== undefined) return `has no label ${missing.join("=")}`;
  const refusal = refusals.get(node);
  if (typeof pins === "string") return refusal ?? pins;
  const isStopped = pins.stops.length > 0 && (mode.kind === "output" || mode.kind === "pwm");
  // The owner may have refused it for the stop alone.
  if (refusal !== undefined && !isStopped) return refusal;
  if (promised.has(promisedName(resource, pins))) return `${resource} is taken`;
  return obstacleAtPin({ mode, resource }, pins) ?? (isStopped ? STOPPED : undefined);
}

function obstacleAtPin({ mode, resource }: Pick<Placement, "mode" | "resource">, pins: NodePinsView) {
  if (pins.problem !== null) return pins.problem;
  if (mode.kind === "i2c") {
    const bus = Number(/^i2c-(\d+)/.exec(resource)?.[1]);
    return pins.i2cBuses.includes(bus) ? undefined : `has no I2C bus ${bus}`;
  }
  if (mode.kind === "spi")
    return pins.spiDevices.includes(resource.replace("spi-", "")) ? undefined : `has no ${resource}`;
  const pin = headerPinOf(resource, pins.header);
  if (pin?.gpio === undefined || pin.gpio === null) return `has no pin ${resource} that can be used`;
  if (pin.reservedFor !== null) return `${resource} is used for ${pin.reservedFor}`;
  if (pin.reservation !== null) return `${resource} is taken`;
  if (pin.bus !== null) return `${resource} is used by ${pin.bus}`;
  if (mode.kind === "pwm" && !pins.pwm.some(({ gpio }) => gpio === pin.gpio)) return `${resource} has no PWM`;
  return undefined;
}

function headerPinOf(resource: string, header: NodeGpio["header"]) {
  const position = /^header:(\d+)$/i.exec(resource)?.[1];
  const gpio = /^(?:GPIO)?(\d+)$/i.exec(resource)?.[1];
  if (position !== undefined) return header.find((pin) => pin.position === Number(position));
  return gpio === undefined ? undefined : header.find((pin) => pin.gpio === Number(gpio));
}
