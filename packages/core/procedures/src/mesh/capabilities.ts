// Decides whether a node is new enough for a request.
import { type Capability, FULL_SUPPORT, MeshError, type NodeId, upgradeNeeded } from "@pi-controller/schema";
import type { Need, ProcedureDefinition } from "../procedure.ts";
import type { MeshNodes } from "./mesh-nodes.ts";

type Nodes = Pick<MeshNodes, "capabilitiesOf">;
type NamedNodes = Pick<MeshNodes, "capabilitiesOf" | "nameOf">;

/** Whether a node has announced a capability. False for a node that has not been heard from. */
export function hasCapability(nodes: Nodes, node: NodeId, capability: Capability): boolean {
  return nodes.capabilitiesOf(node)?.includes(capability) === true;
}

/** Whether a node is known to be too old for a capability. False for a node that has not been heard from. */
export function lacksCapability(nodes: Nodes, node: NodeId, capability: Capability): boolean {
  return nodes.capabilitiesOf(node)?.includes(capability) === false;
}

/** @throws MeshError `upgradeNeeded` if the node is known to lack the capability */
export function requireCapability(nodes: NamedNodes, node: NodeId, { capability, to }: Need): void {
  if (lacksCapability(nodes, node, capability)) throw upgradeNeeded(nodes.nameOf(node), to);
}

/** The capabilities that a call needs. @param input as it is sent, so without defaults */
export function needsOf({ needs = [] }: Pick<ProcedureDefinition, "needs">, input: unknown): Need[] {
  return needs.filter(({ fields }) => fields?.some((path) => isSet(input, path.split("."))) ?? true);
}

function isSet(value: unknown, path: readonly string[]): boolean {
  const [key, ...rest] = path;
  if (key === undefined) return value !== undefined;
  if (Array.isArray(value)) return value.some((item) => isSet(item, path));
  return typeof value === "object" && value !== null && isSet(Reflect.get(value, key), rest);
}

/**
 * Recognises a node's refusal of a procedure that its release lacks. The node's announcement may be missing, or left over
 * from before it went back, and only procedures that are newer than `FULL_SUPPORT` have to declare their needs.
 *
 * @returns `upgradeNeeded`, or undefined if the error has another cause
 */
export function unknownProcedureError(
  error: unknown,
  { errors = [], needs = [] }: Pick<ProcedureDefinition, "errors" | "needs">,
  { nodes, node }: { readonly nodes: NamedNodes; readonly node: NodeId },
): MeshError | undefined {
  // A procedure that lists the code has its own meaning for it, such as missing hardware.
  if (!isUnimplemented(error) || errors.includes("UNIMPLEMENTED")) return undefined;
  const need = needs.find(({ fields }) => fields === undefined);
  const isTooOld = need !== undefined || lacksCapability(nodes, node, FULL_SUPPORT);
  return isTooOld ? upgradeNeeded(nodes.nameOf(node), need?.to) : undefined;
}

export function isUnimplemented(error: unknown): boolean {
  return error instanceof MeshError && error.code === "UNIMPLEMENTED";
}
