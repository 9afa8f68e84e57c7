import type { Caller } from "@pi-controller/cli-kit";
import type { DeviceInfo } from "@pi-controller/device-model";
import { listDevices } from "@pi-controller/devices/contract";
import type { NodeView } from "@pi-controller/schema";
import { viewProblems } from "@pi-controller/views/checks";
import type { ViewSpec } from "@pi-controller/views/contract";
import { filterItems } from "@pi-controller/views/items";
import type { DeclaredItem } from "./declared.ts";
import { withNodes } from "./planned-device.ts";
import type { Problems } from "./problems.ts";
import type { SectionPlan } from "./section-plan.ts";

interface DeviceChanges {
  readonly planned: readonly DeviceInfo[];
  readonly deleted: readonly string[];
}

/** Checks the file's views against the devices as they will be after the plan. */
export async function checkViews(
  {
    mesh,
    nodes,
    problems,
  }: { readonly mesh: Caller; readonly nodes: readonly NodeView[]; readonly problems: Problems },
  { saves }: SectionPlan<DeclaredItem<ViewSpec>>,
  { deleted, planned }: DeviceChanges,
): Promise<void> {
  if (saves.length === 0) return;
  const stays = (name: string): boolean => !deleted.includes(name);
  const inMesh = (await mesh.call(listDevices, {})).items.filter(({ name }) => stays(name));
  const all = withNodes([...planned, ...inMesh], nodes);
  const deviceOf = (name: string) => all.find((each) => each.name === name);
  for (const save of saves) {
    const stored = save.before?.fields;
    const before = stored && { ...stored, items: filterItems(stored.items, stays) };
    for (const problem of viewProblems(save.spec.fields, deviceOf, before)) problems.addField(save, problem);
  }
}
