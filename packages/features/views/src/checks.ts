// The checks of a view, which nodes and `pictl apply` share.
import type { Access, FieldProblem } from "@pi-controller/schema";
import type { ItemFields, ViewSpec } from "./contract/index.ts";
import { channelOfTile, longForm, operatedDevices, parseLine, shownDevices } from "./items.ts";

export type DeviceLookup = (
  name: string,
) => { readonly channels: readonly { readonly name: string }[]; readonly renamedTo?: string } | undefined;

const FIELD_OWNERS = [
  ["readOnly", "device"],
  ["icon", "device"],
  ["show", "device"],
  ["title", "chart"],
  ["range", "chart"],
] as const;

/** A wall tablet gets its rights from its view, so the view's author must have them all. */
export function rightsToSave({ items, name }: ViewSpec): Access[] {
  return [
    { verb: "update", resource: "views", name },
    ...shownDevices(items).map((name): Access => ({ verb: "get", resource: "devices", name })),
    ...operatedDevices(items).map((name): Access => ({ verb: "update", resource: "device-controls", name })),
  ];
}

/** @param before the view that it replaces. Its devices may be missing, as while their node is being replaced */
export function viewProblems({ items }: ViewSpec, deviceOf: DeviceLookup, before?: ViewSpec): FieldProblem[] {
  const kept = new Set(before?.items.map(longForm).flatMap(linesOf));
  return items.map(longForm).flatMap((item, index) => {
    const added = linesOf(item)
      .filter((line) => !kept.has(line))
      .map(parseLine);
    const missing = added.flatMap(({ channel, device }) => missingText(deviceOf, device, channel) ?? []);
    const [malformed] = formProblems(item);
    // A tile names its device twice, so duplicates are dropped.
    const messages = malformed === undefined ? [...new Set(missing)] : [malformed];
    return messages.map((message) => ({ field: `items[${index}]`, message }));
  });
}

/** @returns undefined if the device and its channel exist */
export function missingText(deviceOf: DeviceLookup, device: string, channel?: string): string | undefined {
  const channels = deviceOf(device)?.channels.map(({ name }) => name);
  if (channels === undefined) return `there is no device named ${device}`;
  if (channel === undefined || channels.includes(channel)) return undefined;
  return `${deviceOf(device)?.renamedTo ?? device} has no channel ${channel}, only ${channels.join(", ")}`;
}

function linesOf(item: ItemFields): readonly string[] {
  const { chart = [], device } = item;
  const channel = channelOfTile(item);
  if (device === undefined) return chart;
  return channel === undefined ? [device] : [device, `${device}.${channel}`];
}

function formProblems(item: ItemFields): string[] {
  if ([item.device, item.chart, item.heading].filter((each) => each !== undefined).length !== 1)
    return ["must have exactly one of device, chart and heading"];
  if (new Set(item.chart).size < (item.chart?.length ?? 0)) return ["the chart has the same line twice"];
  return FIELD_OWNERS.filter(([field, owner]) => item[field] !== undefined && item[owner] === undefined).map(
    ([field, owner]) => `${field} is only for a ${owner}`,
  );
}
