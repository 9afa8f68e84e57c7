import type { ItemFields, View, ViewItem } from "@pi-controller/views/contract";
import { filterItems, longForm } from "@pi-controller/views/items";
import type { ListedDevice } from "../devices/live/device-store.ts";

/** A run of items of one kind. */
export interface Block {
  readonly kind: "chart" | "device" | "heading";
  readonly items: ItemFields[];
}

export const HOME_PATH = "home";
export const titleOf = ({ displayName, name }: View): string => displayName ?? name;
export const viewPath = (name: string): string => `${HOME_PATH}?view=${name}`;
/** Without a name, it adds a view. */
export const editorPath = (name = ""): string => `${HOME_PATH}?edit=${name}`;

/** Groups a view's items, without missing devices and the headings that they leave empty. */
export function blocksOf(items: readonly ViewItem[], exists: (device: string) => boolean): Block[] {
  const blocks: Block[] = [];
  for (const item of filterItems(items, exists).map(longForm)) {
    const kind = (["device", "chart", "heading"] as const).find((each) => item[each] !== undefined);
    const last = blocks.at(-1);
    if (kind === undefined) continue;
    if (last?.kind === kind && kind !== "heading") last.items.push(item);
    else blocks.push({ kind, items: [item] });
  }
  return blocks.filter(({ kind }, index) => kind !== "heading" || (blocks[index + 1]?.kind ?? kind) !== kind);
}

/** A device with the icon and the value that an item chooses for its tile. */
export function asShownBy<Device extends ListedDevice>({ icon, show }: ItemFields, device: Device): Device {
  if ((icon ?? show) === undefined) return device;
  return { ...device, settings: { ...device.settings, ...(icon && { icon }), ...(show && { show }) } };
}
