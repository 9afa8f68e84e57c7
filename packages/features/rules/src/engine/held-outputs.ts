import type { DeviceDirectory } from "@pi-controller/device-model";
import { type Action, type ActionOf, isOff } from "../contract/index.ts";
import { holdsValue, isLasting, stateActionsOf } from "./sequence.ts";

type Devices = Pick<DeviceDirectory, "get" | "stateOf">;

/** The states that a rule such as "above 28 °C, fan on" gives back to its outputs if it still holds after a reboot. */
export class HeldOutputs {
  /** The outputs that a command or a time limit has set otherwise since the rule fired. */
  readonly overridden = new Set<string>();
  readonly #devices: Devices;
  readonly #actions: readonly Action[];

  constructor(devices: Devices, actions: readonly Action[]) {
    this.#devices = devices;
    this.#actions = actions;
  }

  /** Whether its waits can be repeated too, as in "valve on, wait, pump on". */
  get isWhole(): boolean {
    return this.overridden.size === 0 && this.#onlySetsStates;
  }

  /** The actions to repeat. Numbers, thermostats and covers keep their values by themselves. */
  get actions(): ActionOf<"set">[] {
    return (this.isWhole ? this.#sets : stateActionsOf(this.#actions)).filter(
      (action) => this.#isHeld(action) && !this.overridden.has(action.device),
    );
  }

  /** Takes note of an output's new state. */
  observe(device: string): void {
    const candidates = this.#onlySetsStates ? this.#sets : stateActionsOf(this.#actions);
    const action = candidates.findLast((each) => each.device === device);
    const { reason, status, values } = this.#devices.stateOf(device);
    if (action === undefined || !this.#isHeld(action) || status !== "ok") return;
    if (isOff(action.value) === (Object.values(values)[0] === 0)) this.overridden.delete(device);
    else if (reason?.source === "command" || reason?.source === "time-limit") this.overridden.add(device);
  }

  get #sets(): ActionOf<"set">[] {
    return this.#actions.filter((action) => action.type === "set");
  }

  get #onlySetsStates(): boolean {
    const sets = this.#sets;
    const setsEachOnce = new Set(sets.map(({ device }) => device)).size === sets.length;
    return setsEachOnce && sets.every((action) => isLasting(this.#devices, action));
  }

  #isHeld(action: ActionOf<"set">): boolean {
    return isLasting(this.#devices, action) && !holdsValue(this.#devices, action.device);
  }
}
