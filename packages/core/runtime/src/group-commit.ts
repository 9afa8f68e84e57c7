import { nextTurn } from "./turns.ts";

/** Bounds how long the first change of a group waits for the checks of the others. */
export const MAX_GROUP_SIZE = 20;

/** A change that has passed its checks. */
export interface Admitted<Item, Result> {
  /** What the group stores for this change. */
  readonly item: Item;
  /** Puts the change into effect, once the item is stored. */
  readonly start: () => Promise<Result>;
}

/** A change that turns out to need writes of its own. It runs once the earlier changes are committed. */
export interface Solitary<Result> {
  readonly runAlone: () => Promise<Result>;
}

/** Checks a change. @param earlier the items that the group has admitted, but not stored yet */
type Admit<Item, Result> = (earlier: readonly Item[]) => Promise<Admitted<Item, Result> | Solitary<Result>>;

interface Member<Item, Result> extends PromiseWithResolvers<Result> {
  readonly admit: Admit<Item, Result>;
}

/** By key, in the order of arrival. */
type Group<Item, Result> = Map<string, Member<Item, Result>>;

interface Steps<Item> {
  /** Runs the work after all earlier work. */
  readonly enqueue: <T>(work: () => Promise<T>) => Promise<T>;
  /** Stores all items or none. */
  readonly store: (items: readonly Item[]) => Promise<void>;
  readonly publish: (items: readonly Item[]) => Promise<unknown>;
}

/** A queue of changes, in which neighbours share one write and one publication. A group never waits for more members. */
export class GroupCommit<Item, Result> {
  readonly #steps: Steps<Item>;
  #open: Group<Item, Result> | undefined;

  constructor(steps: Steps<Item>) {
    this.#steps = steps;
  }

  /**
   * Resolves once the change is stored, started and published.
   *
   * @param key what it changes. Two changes with the same key never share a group.
   * @throws the error of its own `admit` or `start`, or that of a shared step
   */
  add(key: string, admit: Admit<Item, Result>): Promise<Result> {
    const member = { admit, ...Promise.withResolvers<Result>() };
    if (this.#open?.has(key) === false && this.#open.size < MAX_GROUP_SIZE) this.#open.set(key, member);
    else this.#enqueue(new Map([[key, member]]));
    return member.promise;
  }

  /** Runs other work after the changes so far, and before all later ones. */
  run<T>(work: () => Promise<T>): Promise<T> {
    this.closeGroup();
    return this.#steps.enqueue(work);
  }

  /** Makes the next change wait until the earlier ones are committed. */
  closeGroup(): void {
    this.#open = undefined;
  }

  #enqueue(group: Group<Item, Result>): void {
    this.#open = group;
    this.#steps
      .enqueue(() => this.#process(group))
      .catch((error: unknown) => {
        if (this.#open === group) this.closeGroup();
        for (const { reject } of group.values()) reject(error);
      });
  }

  async #process(group: Group<Item, Result>): Promise<void> {
    const admitted: (Admitted<Item, Result> & Member<Item, Result>)[] = [];
    let checked = 0;
    // This also takes the members that join while earlier ones are checked.
    for (const member of group.values()) {
      if (checked++ > 0) await nextTurn();
      const change = await member.admit(admitted.map(({ item }) => item)).catch(member.reject);
      if (change === undefined) continue;
      if ("runAlone" in change) {
        await this.#commit(admitted.splice(0));
        await change.runAlone().then(member.resolve, member.reject);
      } else admitted.push({ ...member, ...change });
    }
    if (this.#open === group) this.closeGroup();
    await this.#commit(admitted);
  }

  async #commit(members: readonly (Admitted<Item, Result> & Member<Item, Result>)[]): Promise<void> {
    if (members.length === 0) return;
    const items = members.map(({ item }) => item);
    await this.#steps.store(items);
    const starts: Promise<() => void>[] = [];
    for (const { reject, resolve, start } of members) {
      if (starts.length > 0) await nextTurn();
      starts.push(
        start().then(
          (result) => () => resolve(result),
          (error: unknown) => () => reject(error),
        ),
      );
    }
    const answers = await Promise.all(starts);
    await this.#steps.publish(items);
    for (const answer of answers) answer();
  }
}
