import { isDeepStrictEqual } from "node:util";
import { type Clock, RateLimiter } from "@pi-controller/runtime";
import type { RuntimeStoreComponents } from "../runtime-store.ts";
import type { SavedDoor } from "../saved-states.ts";

export type Movement = Omit<SavedDoor, "wiring">;

type Components = RuntimeStoreComponents & { readonly clock: Clock };

/** A movement takes up to three writes. The changes of a contact that chatters are saved within minutes. */
const PROMPT_SAVES = { burst: 60, perSecond: 1 / 300, maxSenders: 1 };

/** Keeps a door's unfinished movement on the disk. */
export class DoorStore {
  readonly #components: Components;
  readonly #id: string;
  readonly #wiring: string;
  readonly #limiter = new RateLimiter(PROMPT_SAVES);

  constructor(components: Components, id: string, wiring: string) {
    this.#components = components;
    this.#id = id;
    this.#wiring = wiring;
  }

  read(): Movement | undefined {
    const { door } = this.#components.saved.get(this.#id);
    return door?.wiring === this.#wiring ? door : undefined;
  }

  write(movement: Movement | undefined): void {
    const { clock, saved } = this.#components;
    const state = saved.get(this.#id);
    const door = movement && { ...movement, wiring: this.#wiring };
    if (isDeepStrictEqual(door, state.door)) return;
    saved.set(this.#id, { ...state, door });
    // A failed write is logged and retried.
    if (this.#limiter.take("", clock.monotonic()) === 0) saved.flushSoon().catch(() => undefined);
  }
}
