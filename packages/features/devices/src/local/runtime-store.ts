import type { Actor } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";
import { type DevicesContext } from "../ports.ts";
import type { DeviceRecord, RuntimeValues } from "../records.ts";
import type { SavedStates } from "./saved-states.ts";

export interface RuntimeStoreComponents extends Pick<DevicesContext, "names"> {
  readonly saved: Pick<SavedStates, "flushSoon" | "get" | "set">;
}

export const HELD = "its node started from an old copy of its card, so someone must set or edit it first";

/** The run-time values of one number, thermostat or cover, and its hold after an old card. */
export class RuntimeStore {
  readonly #names: RuntimeStoreComponents["names"];
  readonly #saved: RuntimeStoreComponents["saved"];
  readonly #record: Pick<DeviceRecord, "id" | "name">;
  /** Whether a person has operated it in this run. */
  #wasOperated = false;

  constructor({ names, saved }: RuntimeStoreComponents, record: DeviceRecord) {
    this.#names = names;
    this.#saved = saved;
    this.#record = record;
  }

  get values(): RuntimeValues {
    return this.#saved.get(this.#record.id).runtime ?? {};
  }

  /** They are saved within minutes. */
  set values(runtime: RuntimeValues) {
    this.#saved.set(this.#record.id, { ...this.#saved.get(this.#record.id), runtime });
  }

  get isHeld(): boolean {
    return this.#saved.get(this.#record.id).isHeld === true;
  }

  hold(): void {
    if (!this.#wasOperated)
      this.#saved.set(this.#record.id, { ...this.#saved.get(this.#record.id), isHeld: true });
  }

  /** Takes the result of a command. A person's command ends a hold. @throws MeshError FAILED_PRECONDITION to a rule during one */
  accept(runtime: RuntimeValues, actor: Actor): void {
    const { id, name } = this.#record;
    if (actor.type === "rule" && this.isHeld)
      throw new MeshError("FAILED_PRECONDITION", `${this.#names.nameOf(name)} cannot be set: ${HELD}`);
    this.#wasOperated ||= actor.type !== "rule";
    const { isHeld: _isHeld, ...others } = this.#saved.get(id);
    this.#saved.set(id, { ...others, runtime });
  }

  /**
   * Resolves once a person's command is on the disk. A rule does not wait for that.
   *
   * @throws MeshError UNAVAILABLE if the disk has refused; the write is retried
   */
  async save(actor: Actor): Promise<void> {
    const saving = this.#saved.flushSoon();
    if (actor.type === "rule") saving.catch(() => undefined);
    else await saving;
  }
}
