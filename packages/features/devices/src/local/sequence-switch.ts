import type { Actor, DeviceCommand, DeviceState, SequenceStatus } from "@pi-controller/device-model";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { DeviceRecord } from "../records.ts";
import type { RuleDefinitions } from "../rule-definitions.ts";
import { UNKNOWN } from "../states.ts";
import { type Controller, type DriverComponents, invalidCommand } from "./driver.ts";

export interface SequenceComponents extends Pick<DriverComponents, "report"> {
  readonly ruleDefinitions: Pick<RuleDefinitions, "followSequence">;
}

/** The device of a sequence. It passes commands to the rule that runs the actions, and shows that rule's state. */
export class SequenceSwitch implements Controller {
  readonly #components: SequenceComponents;
  readonly #name: string;
  #status: SequenceStatus = { state: UNKNOWN };
  #unfollow: Unsubscribe | undefined;

  constructor(components: SequenceComponents, { name }: DeviceRecord) {
    this.#components = components;
    this.#name = name;
  }

  configure(): void {
    this.#unfollow ??= this.#components.ruleDefinitions.followSequence(this.#name, (status) => {
      this.#status = status;
      this.#components.report(status.state);
    });
  }

  async operate({ forSeconds, onset, value }: DeviceCommand, actor: Actor): Promise<DeviceState> {
    if (forSeconds !== undefined) throw invalidCommand("forSeconds", "does not apply to a sequence");
    if (!["on", "off", "toggle", 0, 1].includes(value))
      throw invalidCommand("value", "must be on, off or toggle");
    // The caller may be a rule that reacts to this sequence, or that starts before it.
    await Promise.resolve();
    const { state, switchTo } = this.#status;
    if (state.status !== "ok" && switchTo === undefined)
      throw new MeshError("UNAVAILABLE", `${this.#name} is not ready: it is starting`);
    const isOn = value === "toggle" ? state.values["on"] === 0 : value === "on" || value === 1;
    if (switchTo === undefined && isOn)
      throw new MeshError("FAILED_PRECONDITION", `${this.#name} cannot start. ${state.warning}`);
    switchTo?.(isOn, actor, onset);
    return this.#status.state;
  }

  distrustCard(): void {}

  close(): void {
    this.#unfollow?.();
  }
}
