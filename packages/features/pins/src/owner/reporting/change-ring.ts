import type { GpioChange } from "@pi-controller/hardware/schemas";
import type { Batch, Feed } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";

export type ChangeBatch = Batch<GpioChange>;
/** Recent changes of this node's pins. A reader that missed some gets the latest of those for each pin. */
export type ChangeFeed = Feed<GpioChange>;

/** Four seconds at the highest required rate of 1,000 edges per second. */
const CAPACITY = 4_096;

interface Slot {
  readonly change: GpioChange;
  /** Sequence number since the process started. */
  readonly position: number;
  /** Cumulative count of the changes that the kernel dropped, over all pins. */
  readonly lostUntil: number;
}

interface Place {
  readonly position: number;
  readonly lost: number;
}

/** The ring buffer behind a `ChangeFeed`. The cost of adding does not depend on the number of readers. */
export class ChangeRing implements ChangeFeed {
  readonly #life: string;
  readonly #capacity: number;
  readonly #slots: Slot[] = [];
  /** Each pin's latest change, which a reader gets in place of overwritten ones. */
  readonly #lastOfPin = new Map<number, Slot>();
  readonly #listeners = new Set<() => void>();
  /** Listeners that have already been notified since the last read. */
  readonly #called = new Set<() => void>();
  #next = 0;
  #lost = 0;

  /** @param life identifies this run of the peer; cursors from other runs are not valid */
  constructor(life: string, capacity = CAPACITY) {
    this.#life = life;
    this.#capacity = capacity;
  }

  /** @param lostBefore how many changes of this pin were lost just before this one */
  add(change: GpioChange, lostBefore = 0): void {
    this.#lost += lostBefore;
    const slot = { change, position: this.#next, lostUntil: this.#lost };
    this.#slots[this.#next % this.#capacity] = slot;
    this.#lastOfPin.set(change.gpio, slot);
    this.#next++;
    for (const listener of this.#listeners) {
      if (this.#called.has(listener)) continue;
      this.#called.add(listener);
      listener();
    }
  }

  cursor(): string {
    return this.#cursorAt({ position: this.#next, lost: this.#lost });
  }

  read(cursor: string, limit: number): ChangeBatch {
    this.#called.clear();
    const from = this.#placeOf(cursor);
    if (from === undefined) return { cursor: this.cursor(), changes: [], coalesced: 0 };
    const slots = this.#from(from.position, limit);
    const last = slots.at(-1);
    const isAll = last === undefined || last.position === this.#next - 1;
    const to = isAll
      ? { position: this.#next, lost: this.#lost }
      : { position: last.position + 1, lost: last.lostUntil };
    return {
      cursor: this.#cursorAt(to),
      changes: slots.map(({ change }) => change),
      coalesced: to.position - from.position - slots.length + (to.lost - from.lost),
    };
  }

  observe(listener: () => void): Unsubscribe {
    // Wrapped, so that a listener given twice is called twice.
    const entry = () => listener();
    this.#listeners.add(entry);
    return () => {
      this.#listeners.delete(entry);
      this.#called.delete(entry);
    };
  }

  #from(position: number, limit: number): readonly Slot[] {
    const oldest = Math.max(0, this.#next - this.#capacity);
    const slots = position < oldest ? this.#latestBetween(position, oldest).slice(0, limit) : [];
    for (let next = Math.max(position, oldest); next < this.#next && slots.length < limit; next++) {
      slots.push(this.#slots[next % this.#capacity] as Slot);
    }
    return slots;
  }

  /** The pins' latest changes that lie in an overwritten range, oldest first. */
  #latestBetween(begin: number, end: number): Slot[] {
    return [...this.#lastOfPin.values()]
      .filter(({ position }) => position >= begin && position < end)
      .sort((one, other) => one.position - other.position);
  }

  #cursorAt({ position, lost }: Place): string {
    return `${this.#life}.${position}.${lost}`;
  }

  #placeOf(cursor: string): Place | undefined {
    const [life, position, lost, ...rest] = cursor.split(".");
    const place = { position: Number(position), lost: Number(lost) };
    const isOurs = life === this.#life && rest.length === 0;
    const isIn = (value: number, most: number) => Number.isSafeInteger(value) && value >= 0 && value <= most;
    return isOurs && isIn(place.position, this.#next) && isIn(place.lost, this.#lost) ? place : undefined;
  }
}
