// Moves that were interrupted. Only a user can sign the rest, by repeating the command.
import { nameOf, regulatedBy } from "@pi-controller/device-model";
import type { Problem } from "@pi-controller/feature/problems";
import type { Namesakes } from "../catalog.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";

export type UnfinishedComponents = Pick<DevicesContext, "membership"> & Pick<DevicesPorts, "rules">;

/** @param all the devices of the whole mesh. One that is on two nodes is listed as a duplicate instead */
export function unfinishedMoves(
  { membership, rules }: UnfinishedComponents,
  all: readonly Namesakes[],
): Problem[] {
  const stored = all
    .filter(({ length }) => length === 1)
    .flat()
    .filter(({ record }) => record.definedByRule === undefined);
  const thermostats = stored.filter(({ info }) => info.thermostat !== undefined);
  const references = rules?.references() ?? [];
  return stored.flatMap(({ info, node }): Problem[] => {
    const isLeft = {
      "its thermostat": thermostats.some(
        (each) => each.node !== node && regulatedBy(each.info).includes(info.name),
      ),
      rules: references.some((rule) => rule.node !== node && rule.outputs.includes(info.name)),
    };
    // It gives no names, because whoever may see the device need not have the right to see rules.
    const left = Object.entries(isLeft).flatMap(([kind, isBehind]) => (isBehind ? kind : []));
    if (left.length === 0) return [];
    return [
      {
        key: `unfinished move ${info.name}`,
        severity: "warning",
        title: `The move of ${nameOf(info)} is not finished`,
        text: `These are still on its former node: ${left.join(", ")}.`,
        remedy: `Finish the move with: pictl devices update ${nameOf(info)} --node ${membership.nameOf(node)}`,
        page: `devices/${nameOf(info)}`,
        manual: "guides/devices#move-or-rename-a-device",
        right: { verb: "get", resource: "devices", name: info.name },
        isMeshWide: true,
      },
    ];
  });
}
