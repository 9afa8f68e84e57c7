import type { DeviceRecord } from "../../records.ts";
import type { SavedStates } from "../saved-states.ts";
import { restingValue } from "../signals.ts";
import type { Decision } from "./decision.ts";

interface Components {
  readonly record: () => DeviceRecord;
  readonly saved: Pick<SavedStates, "get" | "saveNow" | "set">;
}

/** Keeps an output off after a start from an old card, until a person operates it. */
export class CardHold {
  /** Whether a person has operated the output in this run. */
  wasOperated = false;
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
  }

  get isHeld(): boolean {
    const { record, saved } = this.#components;
    return saved.get(record().id).isHeld === true;
  }

  /** The caller has to save the states. */
  begin(): void {
    const { record, saved } = this.#components;
    saved.set(record().id, { ...saved.get(record().id), isHeld: true });
  }

  /** Call it for a person's valid command. @returns resolves once the end of a hold is saved */
  release(): Promise<void> | undefined {
    const { record, saved } = this.#components;
    this.wasOperated = true;
    const { isHeld, ...others } = saved.get(record().id);
    if (isHeld === undefined) return undefined;
    saved.set(record().id, others);
    return saved.saveNow();
  }

  /** Undefined unless the output is held. */
  decision(): Decision | undefined {
    if (!this.isHeld) return undefined;
    const text = "its node started from an old copy of its card, so someone must operate or edit it first";
    return { ...this.rest(), source: "old-card", text, endsCommands: true };
  }

  /** The output's value without the command from the card. */
  rest(): Decision {
    const value = restingValue(this.#components.record().settings);
    return {
      value,
      by: { type: "restart" },
      source: "restart",
      text: "its node started from a copy of its card",
    };
  }
}
