// Finds pins by the names that people use, and describes them in few tokens.
import { type GpioView, pinTextSchema, reservationIdSchema } from "@pi-controller/hardware/schemas";
import { listNodes } from "@pi-controller/nodes/contract";
import { getReservation, listReservations } from "@pi-controller/pins/contract";
import { MeshError, type NodeId, type NodeView, toNodeName } from "@pi-controller/schema";
import type { Mesh } from "../mesh.ts";
import { allNodes, findNode } from "./nodes.ts";

/** A label such as `pin.fan=GPIO17` names a pin even while nobody holds it. */
const LABEL_PREFIX = "pin.";

export interface Pin {
  readonly node: NodeId;
  readonly nodeName: string;
  /** Such as `GPIO17`. */
  readonly resource: string;
  readonly name?: string | undefined;
}

export interface FoundPin extends Pin {
  /** Undefined while the pin is free. */
  readonly held: GpioView | undefined;
}

/**
 * @param text a pin such as `GPIO17`, the name or id of a reservation, or the name in a label
 * @throws MeshError NOT_FOUND; INVALID_ARGUMENT if it needs a node to be unique
 */
export async function findPin(mesh: Mesh, text: string, nodeText: string | undefined): Promise<FoundPin> {
  if (reservationIdSchema.safeParse(text).success)
    return heldPin(await mesh.call(getReservation, { id: text }));
  const node = nodeText === undefined ? undefined : await findNode(mesh, nodeText);
  if (pinTextSchema.safeParse(text).success) {
    if (node === undefined) throw new MeshError("INVALID_ARGUMENT", `Specify the node that has ${text}`);
    return withHolder(mesh, { node: node.id, nodeName: node.name, resource: text });
  }
  const name = toNodeName(text);
  const { items } = await mesh.call(listReservations, { node: node?.id, name, state: "granted" });
  // Labels count even if a reservation matches: otherwise "fan" would mean whichever fan happens to be on.
  const nodes = node === undefined ? await visibleNodes(mesh) : [node];
  const labelled = labelledPins(nodes).filter(
    (pin) => pin.name === name && !items.some((held) => held.node === pin.node),
  );
  const matches = [...items, ...labelled];
  if (matches.length > 1) {
    const pins = matches.map(pinText).join(", ");
    throw new MeshError(
      "INVALID_ARGUMENT",
      `Several pins are called ${name}; give the node and one of: ${pins}`,
    );
  }
  if (items[0] !== undefined) return heldPin(items[0]);
  if (labelled[0] !== undefined) return withHolder(mesh, labelled[0]);
  throw new MeshError(
    "NOT_FOUND",
    `No pin is called ${text}. read_pins without a pin lists the names. If none fits, ask the user which GPIO it is`,
  );
}

/** A token that only has rights to pins sees no nodes, and so no labels. */
export async function visibleNodes(mesh: Mesh): Promise<readonly NodeView[]> {
  return mesh.allows(listNodes) ? allNodes(mesh) : [];
}

export function labelledPins(nodes: readonly NodeView[]): Pin[] {
  return nodes.flatMap(({ id, labels, name: nodeName }) =>
    Object.entries(labels)
      .filter(([key, value]) => key.startsWith(LABEL_PREFIX) && pinTextSchema.safeParse(value).success)
      .map(([key, resource]) => ({
        node: id,
        nodeName,
        resource,
        name: toNodeName(key.slice(LABEL_PREFIX.length)),
      })),
  );
}

/** Such as `GPIO17 (fan) of kitchen`. */
export function pinText({ name, nodeName, resource }: Pin): string {
  return `${resource}${name === undefined ? "" : ` (${name})`} of ${nodeName}`;
}

export function pinSummary({
  holder,
  mode,
  name,
  nodeName,
  observed,
  purpose,
  remainingMs,
  resource,
  state,
}: GpioView) {
  const { dutyCycle, fault, frequencyHz, level, stopped } = observed.value ?? {};
  return {
    node: nodeName,
    pin: resource,
    name,
    mode: mode.kind,
    value: level ?? dutyCycle ?? "unknown",
    frequencyHz: frequencyHz ?? undefined,
    activeLow: "activeLow" in mode && mode.activeLow ? true : undefined,
    inSafeState: stopped === true ? true : undefined,
    fault: fault ?? undefined,
    [state === "granted" ? "heldBy" : "awaitedBy"]: holder.userName,
    purpose,
    leaseSeconds: remainingMs === null ? undefined : Math.round(remainingMs / 1_000),
  };
}

function heldPin(held: GpioView): FoundPin {
  const { name, node, nodeName, resource } = held;
  return { node, nodeName, resource, name, held };
}

async function withHolder(mesh: Mesh, pin: Pin): Promise<FoundPin> {
  const { node, resource } = pin;
  const [held] = (await mesh.call(listReservations, { node, resource, state: "granted" })).items;
  return held === undefined ? { ...pin, held } : { ...heldPin(held), name: held.name ?? pin.name };
}
