import { CommandError } from "./command-error.ts";

/** Twice what pigpiod has for notifications and for SPI. Node-RED takes a notification handle for each of its nodes. */
const MAX_HANDLES = 64;

/** Objects that programs refer to by number. As in pigpiod, any connection may use any handle. */
export class Handles<T> {
  readonly #entries = new Map<number, T>();

  /** @returns the lowest free handle @throws CommandError NO_HANDLE */
  add(entry: T): number {
    for (let handle = 0; handle < MAX_HANDLES; handle++) {
      if (this.#entries.has(handle)) continue;
      this.#entries.set(handle, entry);
      return handle;
    }
    throw new CommandError("NO_HANDLE", `All ${MAX_HANDLES} handles are open`);
  }

  /** @throws CommandError BAD_HANDLE */
  get(handle: number): T {
    const entry = this.#entries.get(handle);
    if (entry === undefined) throw new CommandError("BAD_HANDLE", `Handle ${handle} is not open`);
    return entry;
  }

  all(): readonly T[] {
    return [...this.#entries.values()];
  }

  /** @returns the entries that were removed */
  remove(matches: (entry: T) => boolean): readonly T[] {
    const removed = [...this.#entries].filter(([, entry]) => matches(entry));
    for (const [handle] of removed) this.#entries.delete(handle);
    return removed.map(([, entry]) => entry);
  }
}
