// Moves a device to another node, with everything that belongs to it.
import { isDeepStrictEqual } from "node:util";
import { type DeviceState, regulatedBy } from "@pi-controller/device-model";
import { type CallContext, demand, lacksCapability } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { CatalogEntry } from "../catalog.ts";
import {
  type Device,
  type DeviceSettings,
  isOutput,
  protectedOutputsOf,
  setDevice,
} from "../contract/index.ts";
import { isSetByRule, lastingCommandOf, tripForHeldOutput, withKeptOff } from "../kinds/carried-wishes.ts";
import { tripsAtLimit } from "../kinds/trips.ts";
import { createAtOwner, type OwnedDevice, resetAtOwner } from "../owner-procedures.ts";
import { type Arrival, type StoredProtection, withFormerPlace } from "../records.ts";
import { UNIT_PROBLEM_PREFIX } from "../states.ts";
import type { EditComponents } from "./components.ts";
import { checkRemoval, removeDevice, undoCreation } from "./removal.ts";
import { warningIfFails } from "./warnings.ts";

interface Destination {
  readonly node: NodeId;
  readonly settings: DeviceSettings;
  /** False if the user has set the counter. */
  readonly keepsTotal: boolean;
  /** Runs as soon as the device has left its old node. */
  readonly afterMoving?: () => Promise<unknown>;
}

interface Moved extends OwnedDevice {
  /** What it had on its old node. */
  readonly protection: StoredProtection | undefined;
  readonly former: { readonly settings: DeviceSettings; readonly state: DeviceState };
  readonly warnings: readonly string[];
}

/**
 * A protected output arrives tripped, and is reset once its blocks have followed it. So it is never without them, wherever the move
 * is interrupted.
 *
 * @returns the device, with a warning for each thing that could not follow
 * @throws MeshError as `devices.update`
 */
export async function moveDevice(
  components: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  call: CallContext,
): Promise<Device> {
  const { lookup, rules } = components;
  const { name } = current.record;
  const { node } = destination;
  const moved = await carry(components, current, destination, call);
  const commandWarnings = await warningIfFails("Its command did not follow", async () =>
    destination.afterMoving?.(),
  );
  await lookup.viewOnceVisible(node, moved);
  const thermostats = await carryThermostats(components, name, node, call);
  const warnings = [
    ...moved.warnings,
    ...commandWarnings,
    ...thermostats.warnings,
    ...((await rules?.follow({ devices: [name, ...thermostats.names] }, call)) ?? []),
    ...(await resetOnceProtected(components, lookup.resolve(name, node), moved, call)),
  ];
  const device = lookup.resolve(name, node);
  const state = moved.protection === undefined ? moved.state : await lookup.stateOf(device);
  return { ...lookup.viewOf(device, state), ...(warnings.length > 0 && { warnings }) };
}

async function carry(
  components: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  call: CallContext,
): Promise<Moved> {
  const { calls, catalog, lookup, membership } = components;
  const { name, topicName, tripsByDefault } = current.record;
  const { node, settings } = destination;
  // Checked first, so that a move never ends halfway for lack of a right.
  demand(call.requester, { verb: "delete", resource: "devices", name });
  checkRemoval(current);
  const state = await lookup.stateOf(current);
  const isToOlderNode = lacksCapability(membership, node, "device-changes");
  const protection = protectionOf(components, current, state);
  checkMove(name, state, isToOlderNode && state.status !== "unknown" ? protection : undefined);
  const hasOriginal = (protection ?? topicName) !== undefined || tripsAtLimit({ settings, tripsByDefault });
  const values = catalog.valuesOf(current);
  const arrival = isToOlderNode ? undefined : arrivalOf(components, current, destination, state);
  const belongings = {
    ...(hasOriginal && { original: { tripsByDefault, protection, topicName } }),
    ...(values && { values }),
    ...(arrival && { arrival }),
  };
  call.beginChange?.();
  const moved = await calls.call(
    createAtOwner,
    { ...settings, name, node, movedFrom: current.node, ...belongings },
    call,
  );
  await removeDevice(components, current, { isForced: true, endsGrants: false }, call).catch(
    async (error: unknown) => {
      const isStillThere = (await lookup.statesOf(current.node))(current) !== undefined;
      if (isStillThere) await undoCreation(components, { node, record: moved.record }, error, call);
      throw error;
    },
  );
  const warnings = totalWarnings(components, current, destination, state);
  return { ...moved, protection, former: { settings: current.record.settings, state }, warnings };
}

/** It includes the blocks that its node has yet to apply. */
function protectionOf(
  { catalog, membership, now, rules }: EditComponents,
  device: CatalogEntry,
  state: DeviceState,
): StoredProtection | undefined {
  const { name } = device.record;
  const own = state.protection ?? (state.status === "unknown" ? catalog.protectionOf(device) : undefined);
  const blocksIt = (target: string) =>
    protectedOutputsOf(target, catalog.find(target)?.record.settings).includes(name);
  const saved = (rules?.blocks() ?? [])
    .filter(({ targets }) => targets.some(blocksIt))
    .map((rule) => rule.name);
  const isOlder = lacksCapability(membership, device.node, "device-changes");
  const trip = own?.trip ?? tripForHeldOutput(isOlder ? withKeptOff(state) : state, now());
  if ((own ?? saved[0] ?? trip) === undefined) return undefined;
  return { rules: [...new Set([...(own?.rules ?? []), ...saved])], ...(trip && { trip }) };
}

function arrivalOf(
  { membership, newId, now }: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  state: DeviceState,
): Arrival {
  const { consumed, lastKnown, today, values } = state;
  const { node, record } = current;
  // Release 0.3.0 tells a moved device from its original by its id.
  const id = lacksCapability(membership, node, "device-changes") ? newId() : record.id;
  const count = keepsCount(current, destination) ? (lastKnown?.values ?? values)["count"] : undefined;
  const isSameMeter = record.settings.kind === "counter" ? count !== undefined : destination.keepsTotal;
  const unit = record.channels.find(({ type }) => type === "total")?.unit;
  const formerPlaces = withFormerPlace(record, { node, untilMs: now() });
  const arrival = { id, formerPlaces, isSetByRule: isSetByRule(state) };
  return isSameMeter && unit !== undefined
    ? { ...arrival, total: { count, consumed, today, unit } }
    : arrival;
}

function keepsCount(
  { record: { settings: before } }: CatalogEntry,
  { keepsTotal, settings }: Destination,
): boolean {
  const isSame = (["kind", "startCount", "unit"] as const).every((name) => before[name] === settings[name]);
  return keepsTotal && isSame && settings.kind === "counter";
}

function totalWarnings(
  { membership }: EditComponents,
  current: CatalogEntry,
  destination: Destination,
  { lastKnown, values }: DeviceState,
): string[] {
  if (!keepsCount(current, destination) || "count" in values) return [];
  const origin = lastKnown === undefined ? "its start count" : `its total of ${lastKnown.at}`;
  const reason = `${membership.nameOf(current.node)} did not tell the total of ${current.record.name}`;
  return [`${reason}, so it continues from ${origin}. Set startCount to the meter's reading`];
}

/** A thermostat has to be on the node of its outputs, so it follows the last of them. */
async function carryThermostats(
  components: EditComponents,
  output: string,
  node: NodeId,
  call: CallContext,
): Promise<{ readonly names: string[]; readonly warnings: string[] }> {
  const { catalog, lookup } = components;
  const names: string[] = [];
  const warnings: string[] = [];
  for (const [thermostat] of catalog.all().values()) {
    const { definedByRule, name, settings } = thermostat.record;
    const outputs = regulatedBy(thermostat.info);
    if (definedByRule !== undefined || thermostat.node === node || !outputs.includes(output)) continue;
    const other = outputs.find((each) => catalog.find(each)?.node !== node);
    const follow = async (): Promise<void> => {
      await lookup.viewOnceVisible(
        node,
        await carry(components, thermostat, { node, settings, keepsTotal: true }, call),
      );
      names.push(name);
    };
    if (other === undefined)
      warnings.push(...(await warningIfFails(`The thermostat ${name} did not follow`, follow)));
    else warnings.push(`The thermostat ${name} follows when you move ${other} too`);
  }
  return { names, warnings };
}

async function resetOnceProtected(
  components: EditComponents,
  device: CatalogEntry,
  { former, protection: original }: Moved,
  call: CallContext,
): Promise<string[]> {
  const { calls, lookup } = components;
  if (original === undefined) return [];
  const { name } = device.record;
  const staysOff = `${name} stays off until you reset it`;
  const { rules = [], trip } = (await lookup.stateOf(device)).protection ?? {};
  if (trip === undefined) return [];
  if (original.trip !== undefined || trip.cause !== "lost-rule") return [`${staysOff}: It was ${trip.text}`];
  const missing = original.rules.filter((rule) => !rules.includes(rule));
  if (missing.length > 0) return [`${staysOff}: It lacks the block of ${missing.join(" and ")}`];
  const warnings = await warningIfFails(staysOff, () =>
    calls.call(resetAtOwner, { name, node: device.node }, call),
  );
  return warnings.length > 0 ? warnings : switchPlugOnAgain(components, device, former, call);
}

/** The trip has switched it off, but unlike a pin it still feeds the same load, such as a freezer. */
async function switchPlugOnAgain(
  { calls, now }: EditComponents,
  { record }: CatalogEntry,
  { settings: { mqtt }, state }: Moved["former"],
  call: CallContext,
): Promise<string[]> {
  const { name, settings } = record;
  if (mqtt === undefined || !isDeepStrictEqual(mqtt, settings.mqtt) || !isOutput(settings.kind)) return [];
  const { command } = lastingCommandOf(record, state, now()) ?? {};
  if (command !== undefined)
    return warningIfFails(`${name} stays off`, () => calls.call(setDevice, { ...command, name }, call));
  const wasResting = Object.values(state.values)[0] === 0 && state.reason?.overruled === undefined;
  return wasResting || isSetByRule(state)
    ? []
    : [`${name} was switched off for the move. Switch it on if it should run, and no rule does that`];
}

/**
 * The units of a formula's inputs are kept on its node.
 *
 * @param forOlderNode its protection, if it goes to a node of release 0.3.0. That could run it before its blocks have arrived
 */
function checkMove(name: string, state: DeviceState, forOlderNode: StoredProtection | undefined): void {
  if (state.problem?.startsWith(UNIT_PROBLEM_PREFIX) === true)
    throw new MeshError("FAILED_PRECONDITION", `${name} cannot be moved yet. ${state.problem}`, {
      manual: "guides/formulas",
    });
  const { rules = [], trip } = forOlderNode ?? {};
  if (rules.length === 0 && trip === undefined) return;
  const message = `${name} is protected, and its new node runs an older version. Upgrade that node first`;
  throw new MeshError("FAILED_PRECONDITION", message, { manual: "guides/protections" });
}
