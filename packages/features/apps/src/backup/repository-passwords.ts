import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import type { AppsContext } from "../context.ts";
import { tokenSchema } from "../transfer/transfers.ts";

export const passwordsFormat: StateFormat<string, StateMap<string>> = stateMap(tokenSchema);

/**
 * The passwords of the repositories that this node keeps, by id. They are stored twice: one changed byte ruins a whole sealed
 * file, and no other node has the password of a deleted app or a lost node.
 */
export class RepositoryPasswords {
  readonly #main: StateMap<string>;
  readonly #spare: StateMap<string>;

  constructor({ state }: Pick<AppsContext, "state">) {
    this.#main = state.open("passwords", passwordsFormat);
    this.#spare = state.open("sparePasswords", passwordsFormat);
  }

  /** Reads both files, and gives each what only the other has. Never rejects, so that apps run despite a full or failing disk. */
  async load(): Promise<void> {
    await Promise.allSettled([this.#main.load(), this.#spare.load()]);
    await Promise.allSettled([copyMissing(this.#main, this.#spare), copyMissing(this.#spare, this.#main)]);
  }

  get size(): number {
    return this.#main.all().length;
  }

  /** @throws MeshError UNAVAILABLE while a file that may have it is unreadable */
  get(id: string): string | undefined {
    return this.#main.get(id) ?? this.#spare.get(id);
  }

  /** @param password undefined deletes it. @throws MeshError as `StateMap.set` */
  async set(id: string, password: string | undefined): Promise<void> {
    await this.#main.update(id, () => password);
    await this.#spare.update(id, () => password);
  }
}

async function copyMissing(from: StateMap<string>, to: StateMap<string>): Promise<void> {
  const missing = from.all().filter(([id]) => to.get(id) === undefined);
  if (missing.length > 0) await to.replace([...to.all(), ...missing]);
}
