import { hash } from "node:crypto";
import {
  type DeviceAlarm,
  type DeviceInfo,
  type DeviceState,
  type DeviceUse,
  nameOf,
} from "@pi-controller/device-model";
import { canonicalJson } from "@pi-controller/document";
import type { Requester } from "@pi-controller/procedures";
import type { DeviceCatalog, Namesakes } from "../catalog.ts";
import type { Device, DeviceFilter } from "../contract/index.ts";
import { bootWarningOf } from "../kinds/boot.ts";
import { pullsOf } from "../kinds/boot-check.ts";
import type { DevicesContext } from "../ports.ts";

export function viewOf(
  [{ info, node, pending, record }, ...duplicates]: Namesakes,
  state: DeviceState,
  { boardOf, membership }: Pick<DevicesContext, "boardOf" | "membership">,
): Device {
  const board = boardOf(node);
  const bootWarning = bootWarningOf(record.settings, pullsOf(board));
  return {
    ...info,
    nodeName: membership.nameOf(node),
    ...(board?.simulated === true && { simulated: true }),
    settings: record.settings,
    state,
    ...(record.tripsByDefault === true && { tripsByDefault: true }),
    ...(bootWarning !== undefined && { bootWarning }),
    ...(record.isMissing === true && { missing: true }),
    ...(duplicates.length > 0 && { duplicates: duplicates.map((each) => each.node) }),
    ...(pending && { pending }),
  };
}

/** The view of the sensor that stands for a node. */
export function nodeViewOf(
  info: DeviceInfo,
  state: DeviceState,
  { boardOf }: Pick<DevicesContext, "boardOf">,
): Device {
  return {
    ...info,
    nodeName: info.displayName,
    ...(boardOf(info.node)?.simulated === true && { simulated: true }),
    settings: { kind: info.kind },
    state,
  };
}

/** For entity tags. It follows the settings, so that it also changes with an edit through an earlier release, and not when a node applies one. */
export function revisionOf({ node, settings }: Pick<Device, "node" | "settings">): string {
  return hash("sha256", canonicalJson([node, settings])).slice(0, 16);
}

/** @param alarms by device */
export function withAlarms(device: Device, alarms: ReadonlyMap<string, DeviceAlarm[]>): Device {
  const own = alarms.get(device.name);
  return own === undefined ? device : { ...device, alarms: own };
}

export type RuleLinks = ReadonlyMap<string, Pick<Device, "hasOffRule" | "ruleNames" | "runBy">>;

/** By device. A family member may not list rules, so their tiles get these facts with the devices. */
export function ruleLinksOf(uses: readonly DeviceUse[]): RuleLinks {
  const links = new Map<string, Pick<Device, "hasOffRule" | "ruleNames" | "runBy">>();
  for (const { outputs, rule } of uses) {
    for (const output of outputs) {
      const link = links.get(output) ?? {};
      if (rule?.displayName !== undefined)
        link.ruleNames = { ...link.ruleNames, [rule.name]: rule.displayName };
      // Each node of a sequence has a copy of it.
      if (rule?.runs.includes(output)) link.runBy = [...new Set(link.runBy).add(rule.name)];
      if (rule?.switchesOff?.includes(output)) link.hasOffRule = true;
      if (Object.keys(link).length > 0) links.set(output, link);
    }
  }
  return links;
}

interface Viewer {
  readonly requester: Requester;
  readonly verb: "list" | "watch";
}

/** The devices that match a filter, and for which the user has the right, in order of name. */
export function visibleDevices(
  catalog: Pick<DeviceCatalog, "all">,
  filter: DeviceFilter,
  viewer: Viewer,
): Namesakes[] {
  return [...catalog.all().values()]
    .filter(([{ info }]) => isVisible(info, filter, viewer))
    .sort(([one], [other]) => (nameOf(one.info) < nameOf(other.info) ? -1 : 1));
}

/** Likewise for the sensors that stand for nodes. Empty unless the filter asks for them. */
export function visibleNodes(
  catalog: Pick<DeviceCatalog, "nodeDevices">,
  filter: DeviceFilter,
  viewer: Viewer,
): DeviceInfo[] {
  if (filter.includeNodes !== true) return [];
  return [...catalog.nodeDevices().values()].filter((info) => isVisible(info, filter, viewer));
}

function isVisible(info: DeviceInfo, filter: DeviceFilter, { requester, verb }: Viewer): boolean {
  const matches = (wanted: string | undefined, actual: string | undefined) =>
    wanted === undefined || wanted === actual;
  return (
    matches(filter.name, info.name) &&
    matches(filter.node, info.node) &&
    matches(filter.room, info.room) &&
    requester.refusal({ verb, resource: "devices", name: info.name }) === undefined
  );
}
