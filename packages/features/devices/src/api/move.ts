// Moves a device to another node, and makes its thermostat, rules and command follow.
import { isDeepStrictEqual } from "node:util";
import { type DeviceState, nameOf, regulatedBy } from "@pi-controller/device-model";
import type { CallContext } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { CatalogEntry, Namesakes } from "../catalog.ts";
import { type Device, type DeviceSettings, isOutput, setDevice } from "../contract/index.ts";
import { demandEffects } from "../demand-effects.ts";
import { isSetByRule, lastingCommandOf } from "../kinds/carried-wishes.ts";
import { commandsIn } from "../sensor-command.ts";
import { type Carried, carry, type Destination } from "./carry.ts";
import { prepareCommand } from "./command-signing.ts";
import type { EditComponents } from "./components.ts";
import { lacksBlocks, warningIfFails } from "./warnings.ts";

type Secrets = Readonly<Record<string, string>> | undefined;

const COMMAND_LEFT = "Its command did not follow";
const SWITCH_ON = "Switch it on if it should run and no rule controls it";

/**
 * A protected output arrives tripped, and its new node ends that trip once the blocks have followed. So it is never without them,
 * wherever the move is interrupted.
 *
 * @param destination its `afterMoving` runs as soon as the device has left its old node
 * @returns the device, with a warning for each thing that could not follow
 * @throws MeshError as `devices.update`
 */
export async function moveDevice(
  components: EditComponents,
  current: CatalogEntry,
  destination: Destination & { readonly afterMoving: () => Promise<unknown> },
  call: CallContext,
): Promise<Device> {
  const { lookup, membership } = components;
  const { name } = current.record;
  const { afterMoving, node } = destination;
  const removedNode = membership.all().includes(current.node) ? undefined : current.node;
  const carried = await carry(components, current, destination, call);
  const warnings = [
    ...carried.warnings,
    ...(await warningIfFails(COMMAND_LEFT, afterMoving)),
    ...(await bringDependents(components, { name, node, removedNode }, call)),
    ...(await resumeOutput(components, lookup.resolve(name, node), carried, call)),
  ];
  return viewWith(components, lookup.resolve(name, node), warnings);
}

/**
 * Brings along whatever an interrupted move has left behind, which is usually nothing.
 *
 * @param device on its new node
 * @returns as `moveDevice`
 */
export async function finishMove(
  components: EditComponents,
  device: CatalogEntry,
  secrets: Secrets,
  call: CallContext,
): Promise<Device> {
  const { catalog, changes, lookup } = components;
  const { node } = device;
  const { id, name } = device.record;
  const removedNode = changes.removedNodeOf(id);
  const isPlugOff =
    isPlug(device.record.settings) && catalog.protectionOf(device)?.trip?.awaits !== undefined;
  // Whether the plug was running before the move is no longer known.
  const warnings = isPlugOff ? [leftOff(nameOf(device.info))] : [];
  // The command and the rules could belong to another device of this name.
  if (catalog.all().get(name)?.length === 1)
    warnings.push(
      ...(await warningIfFails(COMMAND_LEFT, () => bringCommand(components, device, secrets, call))),
      ...(await bringDependents(components, { name, node, removedNode }, call)),
    );
  return viewWith(components, lookup.resolve(name, node), warnings);
}

async function viewWith(
  { lookup }: EditComponents,
  device: CatalogEntry,
  warnings: string[],
): Promise<Device> {
  return { ...lookup.viewOf(device, await lookup.stateOf(device)), ...(warnings.length > 0 && { warnings }) };
}

async function bringCommand(
  components: EditComponents,
  { node, record: { name, settings } }: CatalogEntry,
  secrets: Secrets,
  call: CallContext,
): Promise<void> {
  if (settings.command === undefined) return;
  const signed = await (await commandsIn(components)).signed(name);
  if (signed === undefined || signed.command.node === node) return;
  const places = { before: { node: signed.command.node, settings }, after: { node, settings } };
  const submit = await prepareCommand(components, { request: { name, node }, secrets, ...places }, call);
  await submit();
}

/** Thermostats, and then rules. @returns a warning for each that stays behind */
async function bringDependents(
  components: EditComponents,
  {
    name,
    node,
    removedNode,
  }: { readonly name: string; readonly node: NodeId; readonly removedNode?: NodeId | undefined },
  call: CallContext,
): Promise<string[]> {
  const { catalog, changes, rules } = components;
  const devices = [name];
  const warnings: string[] = [];
  const stranded = changes.stranded().map((device): Namesakes => [device]);
  for (const namesakes of [...catalog.all().values(), ...stranded]) {
    const thermostat = namesakes.find((each) => each.node === node) ?? namesakes[0];
    if (thermostat.record.definedByRule !== undefined || !regulatedBy(thermostat.info).includes(name))
      continue;
    devices.push(thermostat.record.name);
    warnings.push(...(await bringThermostat(components, thermostat, node, call)));
  }
  // A node that has just come back may not know of the move yet, and would refuse the rules.
  const isPending =
    catalog
      .all()
      .get(name)
      ?.some(({ pending }) => pending?.change === "move-in") === true;
  const absentNodes = isPending ? [node] : [];
  return [...warnings, ...((await rules?.follow({ absentNodes, devices, removedNode }, call)) ?? [])];
}

/** A thermostat has to be on the node of its outputs, so it follows the last of them. */
async function bringThermostat(
  components: EditComponents,
  thermostat: CatalogEntry,
  node: NodeId,
  call: CallContext,
): Promise<string[]> {
  const { name, settings } = thermostat.record;
  const failure = `The thermostat ${nameOf(thermostat.info)} did not follow`;
  if (thermostat.node === node) return [];
  const other = regulatedBy(thermostat.info).find((each) => components.catalog.find(each)?.node !== node);
  if (other !== undefined)
    return [
      `The thermostat ${nameOf(thermostat.info)} follows when you move ${components.names.nameOf(other)} too`,
    ];
  const destination = { node, settings, keepsTotal: true, allowPending: true };
  return warningIfFails(failure, async () => {
    const before = components.lookup.placed(thermostat);
    demandEffects(components, call.requester, { before, after: { name, node, settings } });
    await carry(components, thermostat, destination, call);
  });
}

/** @returns a warning if the move leaves an output off */
async function resumeOutput(
  components: EditComponents,
  device: CatalogEntry,
  { former, protection: original }: Carried,
  call: CallContext,
): Promise<string[]> {
  const { lookup, membership } = components;
  const name = nameOf(device.info);
  if (device.pending?.change === "move-in" && original?.trip === undefined) {
    const gap = `${name} may be off, because nothing controls it until ${membership.nameOf(device.node)} is back`;
    return isSamePlug(device, former) && mayHaveRunByCommand(former.state) ? [`${gap}. ${SWITCH_ON}`] : [];
  }
  if (original === undefined || (original.rules.length === 0 && original.trip === undefined)) return [];
  const { rules = [], trip = original.trip } = (await lookup.stateOf(device)).protection ?? {};
  if (trip === undefined) return switchPlugOnAgain(components, device, former, call);
  const missing = original.rules.filter((rule) => !rules.includes(rule));
  if (missing.length > 0) return [lacksBlocks(name, missing)];
  return [`${name} stays off until you reset it: It was ${trip.text}`];
}

/** The trip has switched the plug off. Unlike a pin, a plug still feeds the same load, such as a freezer. */
async function switchPlugOnAgain(
  { calls, now }: EditComponents,
  device: CatalogEntry,
  former: Carried["former"],
  call: CallContext,
): Promise<string[]> {
  const { name } = device.record;
  if (!isSamePlug(device, former)) return [];
  const { command } = lastingCommandOf(device.record, former.state, now()) ?? {};
  if (command !== undefined)
    return warningIfFails(`${nameOf(device.info)} stays off`, () =>
      calls.call(setDevice, { ...command, name }, call),
    );
  return mayHaveRunByCommand(former.state) ? [leftOff(nameOf(device.info))] : [];
}

function leftOff(name: string): string {
  return `${name} was switched off for the move. ${SWITCH_ON}`;
}

function isPlug({ kind, mqtt }: DeviceSettings): boolean {
  return isOutput(kind) && mqtt !== undefined;
}

function isSamePlug({ record: { settings } }: CatalogEntry, former: Carried["former"]): boolean {
  return isPlug(settings) && isDeepStrictEqual(settings.mqtt, former.settings.mqtt);
}

/** True for an unknown state too. */
function mayHaveRunByCommand(state: DeviceState): boolean {
  const wasResting = Object.values(state.values)[0] === 0 && state.reason?.overruled === undefined;
  return !wasResting && !isSetByRule(state);
}
