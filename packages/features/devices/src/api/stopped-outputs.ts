// A rule lacks its input for a moment during a rename, so its fallback can switch an output off. That is safer than missing
// a change of the input, but nothing switches the output on again.
import { type DeviceState, withFormulaInputs } from "@pi-controller/device-model";
import type { CatalogEntry } from "../catalog.ts";
import { isOutput } from "../contract/index.ts";
import { isSetByRule } from "../kinds/carried-wishes.ts";
import type { EditComponents } from "./components.ts";

/**
 * Notes which outputs are on by command, among those whose rules use the device `name`. Never rejects.
 *
 * @returns a function that gives a warning for each of these outputs that has gone off since
 */
export async function noteRunningOutputs(
  components: EditComponents,
  name: string,
): Promise<() => Promise<string[]>> {
  const { catalog, rules } = components;
  const infoOf = (device: string) => catalog.find(device)?.info;
  const names = (rules?.references() ?? [])
    .filter(({ devices }) => withFormulaInputs(devices, infoOf).includes(name))
    .flatMap(({ outputs }) => outputs);
  const outputs = catalog.entries().filter(({ info }) => isOutput(info.kind) && names.includes(info.name));
  const running = await filterByState(components, outputs, isOnByCommand);
  return async () =>
    (await filterByState(components, running, isLeftOff)).map(
      ({ info }) => `${info.name} went off while its rules restarted. Switch it on if it should run`,
    );
}

function isOnByCommand(state: DeviceState): boolean {
  return (Object.values(state.values)[0] ?? 0) > 0 && !isSetByRule(state);
}

/** A block that only waits for its input does not end the command. */
function isLeftOff({ reason, values }: DeviceState): boolean {
  return Object.values(values)[0] === 0 && reason?.overruled === undefined;
}

async function filterByState(
  { lookup }: EditComponents,
  devices: readonly CatalogEntry[],
  matches: (state: DeviceState) => boolean,
): Promise<CatalogEntry[]> {
  const kept = await Promise.all(
    devices.map(async (each) => (matches(await lookup.stateOf(each)) ? [each] : [])),
  );
  return kept.flat();
}
