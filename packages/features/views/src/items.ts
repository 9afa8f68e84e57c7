// Part of the page's first load, so it imports only types.
import type { Renaming } from "@pi-controller/device-model";
import type { ItemFields, ViewItem } from "./contract/index.ts";

export function longForm(item: ViewItem): ItemFields {
  return typeof item === "string" ? { device: item } : item;
}

/** Splits a chart's line, such as `cellar.humidity`. */
export function parseLine(line: string): { readonly device: string; readonly channel: string | undefined } {
  const [device = "", channel] = line.split(".");
  return { device, channel };
}

/** The channel that a tile has chosen. `last-event` is none, as its hyphen shows. */
export function channelOfTile({ show }: ItemFields): string | undefined {
  return show?.includes("-") ? undefined : show;
}

/** The devices of all tiles and charts, each once. */
export function shownDevices(items: readonly ViewItem[]): string[] {
  const lines = items.map(longForm).flatMap(({ chart = [], device }) => device ?? chart);
  return [...new Set(lines.map((line) => parseLine(line).device))];
}

/** The devices whose tiles have controls, each once. */
export function operatedDevices(items: readonly ViewItem[]): string[] {
  const tiles = items.map(longForm).filter(({ readOnly }) => readOnly !== true);
  return [...new Set(tiles.flatMap(({ device }) => device ?? []))];
}

/** Keeps the tiles and chart lines that pass a test, and drops a chart that has no line left. */
export function filterItems(
  items: readonly ViewItem[],
  keeps: (device: string, channel?: string) => boolean,
): ViewItem[] {
  return items.flatMap((item): ViewItem[] => {
    const { chart, device } = longForm(item);
    if (chart === undefined)
      return device === undefined || keeps(device, channelOfTile(longForm(item))) ? [item] : [];
    const lines = chart.filter((line) => keeps(parseLine(line).device, parseLine(line).channel));
    return lines.length === 0 ? [] : [{ ...longForm(item), chart: lines }];
  });
}

export function renameInItems(items: readonly ViewItem[], { from, to }: Renaming): ViewItem[] {
  const rename = (line: string) => (parseLine(line).device === from ? to + line.slice(from.length) : line);
  return items.map((item) => {
    if (typeof item === "string") return rename(item);
    const { chart, device } = item;
    return {
      ...item,
      ...(device !== undefined && { device: rename(device) }),
      ...(chart && { chart: chart.map(rename) }),
    };
  });
}
