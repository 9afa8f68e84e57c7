import type { LogChange } from "../store/store.ts";
import { LogContent } from "./log-content.ts";

/** A disk's acknowledged content, whose newest writes may exist only in its cache. */
export class CachedContent {
  #current = new LogContent();
  #lastWritesAtRisk = 0;
  /** The durable content. Not maintained while no writes are at risk. */
  #certain = new LogContent();
  /** The writes that are not durable yet. */
  #atRisk: (readonly LogChange[])[] = [];

  get current(): LogContent {
    return this.#current;
  }

  /** How many of the newest writes a power cut loses. */
  get lastWritesAtRisk(): number {
    return this.#lastWritesAtRisk;
  }

  set lastWritesAtRisk(count: number) {
    const wasNone = this.#lastWritesAtRisk === 0;
    this.#lastWritesAtRisk = count;
    if (wasNone || count === 0) this.replace(this.#current);
    this.#flush();
  }

  apply(changes: readonly LogChange[]): void {
    this.#current.apply(changes);
    if (this.#lastWritesAtRisk === 0) return;
    this.#atRisk.push(changes);
    this.#flush();
  }

  /** Replaces the content durably. */
  replace(content: LogContent): void {
    this.#current = content;
    this.#certain = this.#lastWritesAtRisk === 0 ? new LogContent() : content.copy();
    this.#atRisk = [];
  }

  cutPower(): void {
    if (this.#lastWritesAtRisk > 0) this.replace(this.#certain);
  }

  #flush(): void {
    while (this.#atRisk.length > this.#lastWritesAtRisk) this.#certain.apply(this.#atRisk.shift() ?? []);
  }
}
