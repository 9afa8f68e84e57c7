import type { GpioMode, NodeGpio } from "@pi-controller/hardware/schemas";
import type { NodeId } from "@pi-controller/schema";
import type { NodePinsView } from "../ports.ts";

const STOPPED = "an emergency stop is active";

export interface Candidate {
  readonly node: NodeId;
  readonly kubeName: string;
  /** Undefined when Kubernetes does not list it. */
  readonly labels: Readonly<Record<string, string>> | undefined;
  /** The node's pins according to their owner, or the reason why they are unknown. */
  readonly pins: NodePinsView | string;
  /** Resources on that node that have been promised to other objects since `pins` was read. */
  readonly promised: ReadonlySet<string>;
}

export interface Placement {
  /** In the notation of a reservation. */
  readonly resource: string;
  readonly mode: GpioMode;
  readonly nodeSelector: Readonly<Record<string, string>>;
  /** Nodes that have refused it, with their reasons. */
  readonly refusals: ReadonlyMap<NodeId, string>;
}

/**
 * Chooses the node for an object: one that has the labels and whose pin is free and capable, preferring the node that holds the
 * fewest. The pin's owner may still refuse.
 *
 * @returns the reason, for users, if no node fits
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
    : `No suitable node. ${list.join("; ")}`;
}

/** Whether some node would fit if not for an emergency stop. */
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

/** The canonical name of a resource, if the node's pins are known. */
export function promisedName(resource: string, pins: Candidate["pins"]): string {
  const gpio = typeof pins === "string" ? undefined : headerPinOf(resource, pins.header)?.gpio;
  return gpio === undefined || gpio === null ? resource : `GPIO${gpio}`;
}

function heldAt({ pins, promised }: Candidate): number {
  const held =
    typeof pins === "string" ? 0 : pins.header.filter(({ reservation }) => reservation !== null).length;
  return held + promised.size;
}

/** Why a node does not fit, for users. */
function obstacleAt({ mode, nodeSelector, refusals, resource }: Placement, candidate: Candidate) {
  const { labels, node, pins, promised } = candidate;
  if (labels === undefined) return "not listed by Kubernetes";
  const missing = missingLabel(labels, nodeSelector);
  if (missing !== undefined) return `has no label ${missing.join("=")}`;
  const refusal = refusals.get(node);
  if (typeof pins === "string") return refusal ?? pins;
  const isStopped = pins.stops.length > 0 && (mode.kind === "output" || mode.kind === "pwm");
  // The owner may have refused only because of the stop.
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
  if (pin?.gpio === undefined || pin.gpio === null) return `has no usable pin ${resource}`;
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
