import type { CatalogEntry, DeviceCatalog } from "./catalog.ts";
import { protectedOutputsOf } from "./contract/index.ts";
import type { DevicesContext, DevicesPorts } from "./ports.ts";

type Components = Pick<DevicesContext, "membership"> &
  Pick<DevicesPorts, "rules"> & { readonly catalog: Pick<DeviceCatalog, "find"> };

/** The names of the rules that block a device, including those that its node has yet to apply, and so has not published. */
export function savedBlocksOn({ catalog, membership, rules }: Components, device: CatalogEntry): string[] {
  const blocksIt = (target: string) =>
    protectedOutputsOf(target, catalog.find(target)?.record.settings).includes(device.record.name);
  const removedNode = membership.all().includes(device.node) ? undefined : device.node;
  return (rules?.blocks(removedNode) ?? [])
    .filter(({ targets }) => targets.some(blocksIt))
    .map(({ name }) => name);
}
