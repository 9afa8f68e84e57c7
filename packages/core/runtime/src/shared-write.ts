import { SerialQueue } from "./serial-queue.ts";

/** Runs one write at a time. The items that arrive during a write share the next one. */
export class SharedWrite<Item = void> {
  readonly #write: (items: readonly Item[]) => Promise<void>;
  readonly #queue: SerialQueue;
  readonly #items: Item[] = [];
  #latest = Promise.resolve();

  /** @param queue orders the writes among other work on the same file */
  constructor(write: (items: readonly Item[]) => Promise<void>, queue = new SerialQueue()) {
    this.#write = write;
    this.#queue = queue;
  }

  /** Resolves once the item is written. @throws the error of the write that had the item */
  add(item: Item): Promise<void> {
    if (this.#items.push(item) === 1)
      this.#latest = this.#queue.always(() => this.#write(this.#items.splice(0)));
    return this.#latest;
  }
}
