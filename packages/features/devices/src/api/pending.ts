// Checks a device without saving it, and saves one for a node that is down.
import { headerOf, parsePin } from "@pi-controller/hardware";
import { type CallContext, expectMember } from "@pi-controller/procedures";
import { type Board, MeshError, type NodeId } from "@pi-controller/schema";
import { NEEDS_PENDING } from "@pi-controller/schema/save-pending";
import type { CatalogEntry } from "../catalog.ts";
import type { PendingMove } from "../changes/pending-move.ts";
import { type DeviceSettings, pinSettings } from "../contract/index.ts";
import { checkOffPull, publishedPullsOf } from "../kinds/boot-check.ts";
import { type DevicePlan, invalid } from "../kinds/kind.ts";
import { checkInterlock } from "../local/check-interlock.ts";
import { checkNewDevice } from "../local/check-new-device.ts";
import { loadCodeFor } from "../local/lazy-code.ts";
import { checkWiring, planDevice } from "../local/plan.ts";
import { checkLastingReservations } from "../local/reservations.ts";
import { checkAtOwner } from "../owner-procedures.ts";
import type { EditComponents } from "./components.ts";

export interface Wanted {
  readonly name: string;
  readonly node: NodeId;
  readonly settings: DeviceSettings;
  /** Undefined for a new device. */
  readonly current?: CatalogEntry | undefined;
  readonly allowPending: boolean | undefined;
  /** For a device that comes from the node `movedFrom`. */
  readonly move?: PendingMove;
  readonly movedFrom?: NodeId;
}

/**
 * Checks what can be checked without the device's node, and stores the change for it.
 *
 * @param refusal why the node did not take the change itself
 * @returns the device as it will be
 * @throws the `refusal` unless the node is out of reach and the caller allows a pending change; MeshError as `devices.update`
 */
export async function saveAsPending(
  components: EditComponents,
  wanted: Wanted,
  refusal: unknown,
  call: CallContext,
): Promise<CatalogEntry> {
  const { changeEditor, lookup, newId } = components;
  const { current, name, node } = wanted;
  await requirePendingAllowed(components, wanted, refusal);
  const plan = await checkedPlan(components, wanted);
  checkPinsOffline(components, wanted, plan);
  await changeEditor.save({ name, node }, { ...plan, id: current?.record.id ?? newId() }, call);
  return lookup.resolve(name, node);
}

/** For a move or a dry run. It asks the device's node too, if that is up. @throws MeshError as `devices.update` */
export async function checkSave(
  components: EditComponents,
  wanted: Wanted,
  call: CallContext,
): Promise<{ readonly plan: DevicePlan; readonly isUp: boolean }> {
  const { calls, membership, newId } = components;
  const { current, move, movedFrom, name, node } = wanted;
  expectMember(membership, node);
  const plan = await checkedPlan(components, wanted);
  const id = current?.record.id ?? move?.belongings.arrival?.id ?? newId();
  try {
    await calls.call(checkAtOwner, { node, record: { ...plan, id, name, revision: 1 }, movedFrom }, call);
    return { plan, isUp: true };
  } catch (refusal) {
    await requirePendingAllowed(components, wanted, refusal);
    checkPinsOffline(components, wanted, plan);
    return { plan, isUp: false };
  }
}

/** Goes by what the node has published. @throws MeshError as `checkLastingReservations` and `checkOffPull` */
function checkPinsOffline(components: EditComponents, wanted: Wanted, plan: DevicePlan): void {
  const { catalog, reservationsOf } = components;
  const { current, move, movedFrom, name, node } = wanted;
  checkLastingReservations(plan, reservationsOf?.(node) ?? []);
  const former = current?.record ?? catalog.publishedAt({ name, node: movedFrom ?? node });
  checkOffPull(wanted, publishedPullsOf(components, node), {
    devices: catalog.entries().map(({ record }) => record),
    names: components.names,
    former: move?.formerSettings ?? former?.settings,
  });
}

/** @throws the `refusal` unless the node is out of reach and the caller allows a pending change */
async function requirePendingAllowed(
  { lookup }: EditComponents,
  { allowPending, node }: Wanted,
  refusal: unknown,
): Promise<void> {
  const isUnavailable = refusal instanceof MeshError && refusal.code === "UNAVAILABLE";
  if (!isUnavailable || (await lookup.answers(node))) throw refusal;
  if (allowPending !== true)
    throw new MeshError("UNAVAILABLE", refusal.message, { ...refusal.details, ...NEEDS_PENDING });
}

/** Checks what can be checked without the device's node, and changes nothing. @throws MeshError as `devices.update` */
async function checkedPlan(
  components: EditComponents,
  { current, movedFrom, name, node, settings }: Wanted,
): Promise<DevicePlan> {
  const { catalog, changes, membership, names, sensors } = components;
  const all = catalog.entries();
  const others = all.filter((each) => each.node === node && each !== current).map(({ record }) => record);
  const there = { catalog, membership, names, network: { self: node } };
  if (current === undefined) {
    checkNewDevice(there, name, { others, movedFrom });
    if (changes.open(node).some((open) => open.published?.name === name && open.name !== name))
      throw nameStillInUse(name, membership.nameOf(node));
  }
  await loadCodeFor(settings);
  const devices = () => [...all.map(({ info }) => info), ...catalog.nodeDevices().values()];
  const plan = await planDevice(settings, { sensors, self: { name, node }, devices });
  checkPins(plan, components.boardOf(node));
  checkWiring(plan, others, names);
  checkInterlock(there, plan, { others, movedFrom });
  return plan;
}

/** @throws MeshError INVALID_ARGUMENT for a pin that the board's header lacks */
function checkPins({ settings }: DevicePlan, board: Board | undefined): void {
  const header = board && headerOf(board);
  // Without a header, as on a PC, only the node knows its GPIO lines.
  if (header === undefined || header.places.length === 0 || settings.expander !== undefined) return;
  for (const field of pinSettings) {
    try {
      if (settings[field] !== undefined) parsePin(String(settings[field]), header);
    } catch (error) {
      const [problem] = error instanceof MeshError ? (error.details.fields ?? []) : [];
      throw problem === undefined ? error : invalid(field, problem.message);
    }
  }
}

/** A node that is down has not freed the name, so it could apply one device's rules to the other. */
function nameStillInUse(name: string, nodeName: string): MeshError {
  const message = `${nodeName} still has a device called ${name}. Choose another name, or wait until the node is back`;
  return new MeshError("ALREADY_EXISTS", message, { fields: [{ field: "name", message }] });
}
