import type { JobSpec } from "../contract/spec.ts";

interface Entry {
  readonly id: string;
  readonly line: string;
  readonly priority: number;
}

/**
 * The jobs that fit nowhere at the moment. Jobs with the same needs share a line, and only the first in each line is offered,
 * so the number of offers does not grow with the number of jobs.
 */
export class WaitingLines {
  readonly #wake: (id: string) => void;
  /** By priority, then by arrival. */
  #entries: Entry[] = [];

  constructor(wake: (id: string) => void) {
    this.#wake = wake;
  }

  get size(): number {
    return this.#entries.length;
  }

  has(id: string): boolean {
    return this.#entries.some((entry) => entry.id === id);
  }

  /** @returns the job that has to find a node before this one may try; undefined if there is none */
  aheadOf(id: string, spec: JobSpec): string | undefined {
    const line = lineOf(spec);
    const first = this.#entries.find((entry) => entry.line === line);
    return first !== undefined && first.id !== id && first.priority >= spec.priority ? first.id : undefined;
  }

  join(id: string, spec: JobSpec): void {
    const entry = { id, line: lineOf(spec), priority: spec.priority };
    const known = this.#entries.find((each) => each.id === id);
    if (known?.line === entry.line && known.priority === entry.priority) return;
    this.leave(id);
    this.#entries = [...this.#entries, entry].sort((one, other) => other.priority - one.priority);
  }

  /** Lets the next job in the line try. */
  leave(id: string): void {
    const entry = this.#entries.find((each) => each.id === id);
    if (entry === undefined) return;
    this.#entries = this.#entries.filter((each) => each !== entry);
    const next = this.#entries.find(({ line }) => line === entry.line);
    if (next !== undefined) this.#wake(next.id);
  }

  /** Lets the first job of each line try, because a node may have room now. */
  advance(): void {
    for (const [first] of Map.groupBy(this.#entries, ({ line }) => line).values()) {
      if (first !== undefined) this.#wake(first.id);
    }
  }
}

function lineOf({ asRoot, image, needs }: JobSpec): string {
  return JSON.stringify([needs, image !== undefined, asRoot]);
}
