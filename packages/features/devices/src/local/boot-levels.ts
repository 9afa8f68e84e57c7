import { isDeepStrictEqual } from "node:util";
import type { BootLevel } from "@pi-controller/hardware/schemas";
import { abortable, errorMessage, Reconciler, type SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { bootLevelsOf } from "../kinds/boot.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import type { DeviceRecord } from "../records.ts";

interface Components
  extends Pick<DevicesContext, "clock" | "logger" | "names" | "random">,
    Pick<DevicesPorts, "editBootLevels"> {
  readonly definitions: { readonly records: readonly DeviceRecord[] };
  /** The queue of device changes. A write in the middle of a change would bring back a withdrawn level. */
  readonly changes: Pick<SerialQueue, "always">;
  readonly shutdown: AbortSignal;
}

/** Slow, because each attempt starts the root helper. */
const RETRY = { initialMs: 5_000, maximumMs: 600_000, jitterFraction: 0.2 };

/**
 * Keeps the levels that the firmware drives at boot in step with this node's devices.
 *
 * A level is withdrawn before a device gives up its wiring, and added after the new wiring is saved. So a power cut can
 * leave a pin without a level, but never with a wrong one.
 */
export class BootLevels {
  readonly #components: Components;
  readonly #reconciler: Reconciler;

  constructor(components: Components) {
    this.#components = components;
    this.#reconciler = new Reconciler(components, {
      pass: () => components.changes.always(() => this.#edit(() => this.wanted())),
      failureMessage: "Could not update the boot levels in config.txt",
      retry: RETRY,
    });
  }

  stop(): void {
    this.#reconciler.stop();
  }

  /** The levels that the saved devices need. */
  wanted(): readonly BootLevel[] {
    return this.#components.definitions.records.flatMap(({ settings }) => bootLevelsOf(settings));
  }

  /** Writes the wanted levels after the queued changes. Never rejects: a failure is logged, and retried later. */
  update(): Promise<void> {
    this.#reconciler.trigger();
    return this.#reconciler.settled();
  }

  /**
   * Removes the levels that a change of a device makes wrong.
   *
   * @param after omitted if the device is being deleted
   * @throws MeshError FAILED_PRECONDITION if they cannot be removed; the change must not be made then
   */
  async withdraw(before: DeviceRecord, after?: DeviceRecord): Promise<void> {
    const kept = after === undefined ? [] : bootLevelsOf(after.settings);
    const stale = without(bootLevelsOf(before.settings), kept);
    if (stale.length === 0) return;
    try {
      await this.#edit((levels) => without(levels, stale));
    } catch (error) {
      this.#components.shutdown.throwIfAborted();
      const message = `${this.#components.names.nameOf(before.name)} was not changed, because its boot level could not be removed from config.txt: ${errorMessage(error)}`;
      throw new MeshError("FAILED_PRECONDITION", message, {
        cause: error,
        manual: "guides/boot#boot-levels",
      });
    }
  }

  async #edit(edit: (levels: readonly BootLevel[]) => readonly BootLevel[]): Promise<void> {
    const { editBootLevels, shutdown } = this.#components;
    shutdown.throwIfAborted();
    if (editBootLevels !== undefined) await abortable(editBootLevels(edit), shutdown);
  }
}

function without(levels: readonly BootLevel[], removed: readonly BootLevel[]): BootLevel[] {
  return levels.filter((level) => !removed.some((other) => isDeepStrictEqual(level, other)));
}
