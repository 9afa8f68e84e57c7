/** The names of one kind's resources. Concurrent edits can give two of them one name. The one with the greater id then gets a number. */
export class NameIndex {
  readonly #names = new Map<string, string>();
  /** Sorted, by the name in their edits. */
  readonly #ids = new Map<string, readonly string[]>();
  /** The names that several resources have. */
  readonly #shared = new Set<string>();
  /** Ids by numbered name. */
  #numbered = new Map<string, string>();

  /** @param name undefined removes the id */
  set(id: string, name: string | undefined): void {
    const before = this.#names.get(id);
    if (before === name) return;
    if (before !== undefined) {
      this.#names.delete(id);
      this.#setIds(
        before,
        this.namesakes(before).filter((each) => each !== id),
      );
    }
    if (name !== undefined) {
      this.#names.set(id, name);
      this.#setIds(name, [...this.namesakes(name), id].sort());
    }
    this.#renumber();
  }

  /** Sorted, and with the numbered ones. */
  names(): string[] {
    return [...this.#ids.keys(), ...this.#numbered.keys()].sort();
  }

  idOf(name: string): string | undefined {
    return this.namesakes(name)[0] ?? this.#numbered.get(name);
  }

  nameOf(id: string): string | undefined {
    return [...this.#numbered].find(([, each]) => each === id)?.[0] ?? this.#names.get(id);
  }

  /** The ids whose edits have this name. */
  namesakes(name: string): readonly string[] {
    return this.#ids.get(name) ?? [];
  }

  #setIds(name: string, ids: readonly string[]): void {
    if (ids.length > 0) this.#ids.set(name, ids);
    else this.#ids.delete(name);
    if (ids.length > 1) this.#shared.add(name);
    else this.#shared.delete(name);
  }

  #renumber(): void {
    this.#numbered = new Map();
    const isTaken = (name: string) => this.idOf(name) !== undefined;
    for (const name of [...this.#shared].sort())
      for (const id of this.namesakes(name).slice(1)) this.#numbered.set(firstFree(name, isTaken), id);
  }
}

/** The name, or else the name with the lowest number that makes it free. */
export function firstFree(name: string, isTaken: (name: string) => boolean): string {
  let free = name;
  for (let number = 2; isTaken(free); number++) free = `${name}-${number}`;
  return free;
}
