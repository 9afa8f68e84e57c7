// Takes one device from its node to another, with its protection, total and values.
import { type DeviceState, hasRunningTotal, nameOf } from "@pi-controller/device-model";
import { type CallContext, demand } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { CatalogEntry } from "../catalog.ts";
import { moveAmong, type OpenChanges, renameAmong } from "../changes/open-changes.ts";
import { type Belongings, type PendingMove, withoutTotal } from "../changes/pending-move.ts";
import type { DeviceSettings } from "../contract/index.ts";
import { isSetByRule, tripForHeldOutput } from "../kinds/carried-wishes.ts";
import { ownCountOf } from "../kinds/counter.ts";
import { type Arrival, type StoredProtection, withFormerPlace } from "../records.ts";
import { savedBlocksOn } from "../saved-blocks.ts";
import { UNIT_PROBLEM_PREFIX, UNKNOWN } from "../states.ts";
import { checkBlocks } from "./check-blocks.ts";
import type { EditComponents } from "./components.ts";
import { checkSave } from "./pending.ts";
import { checkRemoval } from "./removal.ts";

export interface Destination {
  readonly node: NodeId;
  readonly settings: DeviceSettings;
  /** False if the user has set the counter. */
  readonly keepsTotal: boolean;
  readonly allowPending: boolean | undefined;
}

export interface Carried {
  readonly protection: StoredProtection | undefined;
  /** The device on its old node. */
  readonly former: { readonly settings: DeviceSettings; readonly state: DeviceState };
  readonly warnings: readonly string[];
}

/** Its thermostat, rules and command stay behind. @throws MeshError as `devices.update` */
export async function carry(
  components: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  call: CallContext,
): Promise<Carried> {
  const { changeEditor, changes, lookup, membership } = components;
  const { id, name, settings } = current.record;
  const { node } = destination;
  demand(call.requester, { verb: "create", resource: "devices" });
  demand(call.requester, { verb: "delete", resource: "devices", name });
  checkRemoval(current);
  const open = changes.openAt({ name, node: current.node });
  if (open !== undefined && renameAmong(open) !== undefined) throw hasPendingRename(open);
  const waiting = open && moveAmong(open);
  const state = membership.all().includes(current.node) ? await lookup.stateOf(current) : UNKNOWN;
  const move =
    waiting === undefined
      ? {
          from: current.node,
          formerSettings: settings,
          belongings: belongingsOf(components, current, destination, state),
        }
      : redirected(components, current, destination, waiting);
  const protection = move.belongings.original?.protection;
  checkMove(nameOf(current.info), state);
  const wanted = { ...destination, name, movedFrom: current.node, move };
  const { isUp, plan } = await checkSave(components, wanted, call);
  if (!isUp && move.from !== node) checkBlocks(components, name);
  const device = { ...plan, id };
  await changeEditor.move(current, { node, device, move: isUp ? move : withoutToday(move), isUp }, call);
  await lookup.until(name, (namesakes) => {
    const [copy, twin] = namesakes.filter(({ record }) => record.id === id);
    return copy?.node === node && twin === undefined;
  });
  const warnings = waiting === undefined ? totalWarnings(components, current, destination, state) : [];
  return { protection, former: { settings, state }, warnings };
}

/** Only an earlier release saves one. The device's history is still known under its old name. */
function hasPendingRename({ name }: OpenChanges): MeshError {
  const advice = `Cancel that with pictl devices cancel ${name}, move the device, and then rename it`;
  return new MeshError("FAILED_PRECONDITION", `${name} has a pending rename. ${advice}`);
}

function belongingsOf(
  components: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  state: DeviceState,
): Belongings {
  const { topicName, tripsByDefault } = current.record;
  const protection = protectionOf(components, current, state);
  const values = components.catalog.valuesOf(current);
  return {
    original: { tripsByDefault, protection, topicName },
    ...(values && { values }),
    arrival: arrivalOf(components, current, destination, state),
  };
}

/** A device that has not reached its node has no state there, so it keeps what it took from the node before. */
function redirected(
  components: EditComponents,
  current: CatalogEntry,
  { keepsTotal, node }: Destination,
  { belongings, formerSettings, from }: PendingMove,
): PendingMove {
  const { arrival, original, values } = keepsTotal ? belongings : withoutTotal(belongings);
  const carried = original?.protection && { protection: { ...original.protection, blocks: [] } };
  const protection = protectionOf(components, current, { ...UNKNOWN, ...carried });
  const formerPlaces = arrival?.formerPlaces?.filter(
    (each) => each.node !== node || each.name !== current.record.name,
  );
  const onward = arrival && { arrival: { ...arrival, formerPlaces } };
  return { from, formerSettings, belongings: { original: { ...original, protection }, values, ...onward } };
}

/** A pending move can be applied on another day. */
function withoutToday(move: PendingMove): PendingMove {
  const { arrival } = move.belongings;
  if (arrival?.total === undefined) return move;
  const { today: _today, ...total } = arrival.total;
  return { ...move, belongings: { ...move.belongings, arrival: { ...arrival, total } } };
}

/** Includes the blocks that the device's node has yet to apply. */
function protectionOf(
  components: EditComponents,
  device: CatalogEntry,
  state: DeviceState,
): StoredProtection | undefined {
  const { catalog, now } = components;
  const own = state.protection ?? (state.status === "unknown" ? catalog.protectionOf(device) : undefined);
  const saved = savedBlocksOn(components, device);
  // A trip that only waits for blocks is made anew on the next node.
  const awaited = own?.trip?.awaits;
  const lasting = awaited === undefined ? own?.trip : undefined;
  const trip = lasting ?? tripForHeldOutput(state, now());
  if ((own ?? saved[0] ?? trip) === undefined) return undefined;
  return {
    rules: [...new Set([...(own?.rules ?? []), ...(awaited ?? []), ...saved])],
    ...(trip && { trip }),
  };
}

function arrivalOf(
  { now }: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  state: DeviceState,
): Arrival {
  const { consumed, lastKnown, today, values } = state;
  const { node, record } = current;
  const count = keepsCount(current, destination)
    ? ownCountOf(record, lastKnown?.values ?? values)
    : undefined;
  const isSameMeter = record.settings.kind === "counter" ? count !== undefined : destination.keepsTotal;
  const unit = record.channels.find(({ type }) => type === "total")?.unit;
  const formerPlaces = withFormerPlace(record, { node, untilMs: now() });
  const arrival = { id: record.id, formerPlaces, isSetByRule: isSetByRule(state) };
  return isSameMeter && unit !== undefined
    ? { ...arrival, total: { count, consumed, today, unit } }
    : arrival;
}

function keepsCount(
  { record: { settings: before } }: CatalogEntry,
  { keepsTotal, settings }: Destination,
): boolean {
  const isSame = (["kind", "startCount", "unit"] as const).every((name) => before[name] === settings[name]);
  return keepsTotal && isSame;
}

function totalWarnings(
  { membership }: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  { lastKnown, values }: DeviceState,
): string[] {
  const { formula, kind } = current.record.settings;
  const counts = (kind === "counter" || hasRunningTotal(formula)) && keepsCount(current, destination);
  if (!counts || Object.keys(values).length > 0) return [];
  const origin = lastKnown === undefined ? "its start count" : `its total of ${lastKnown.at}`;
  const reason = `${membership.nameOf(current.node)} did not tell the total of ${nameOf(current.info)}`;
  const advice = kind === "counter" ? ". Set startCount to the meter's reading" : "";
  return [`${reason}, so it continues from ${origin}${advice}`];
}

/** The units of a formula's inputs are kept on its node. */
function checkMove(name: string, state: DeviceState): void {
  if (state.problem?.startsWith(UNIT_PROBLEM_PREFIX) === true)
    throw new MeshError("FAILED_PRECONDITION", `${name} cannot be moved yet. ${state.problem}`, {
      manual: "guides/formulas",
    });
}
