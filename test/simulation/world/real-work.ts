import { Turns } from "./turns.ts";

/** Work, such as a cipher, that was handed to a thread and whose result has not been delivered. */
interface Handed {
  isDone: boolean;
  /** Resumes the waiting caller. */
  release: () => void;
}

/**
 * Work that takes real time in a simulation. Results are delivered one by one, in submission order, so that a run does not
 * depend on the threads' speed.
 */
export class RealWork {
  readonly turns = new Turns();
  readonly #handed: Handed[] = [];

  /** The result of `work`, delivered in its turn. */
  follow<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const handed: Handed = { isDone: false, release: () => undefined };
      this.#handed.push(handed);
      work.then(
        (value) => {
          handed.release = () => resolve(value);
          handed.isDone = true;
        },
        (error: unknown) => {
          handed.release = () => reject(error);
          handed.isDone = true;
        },
      );
    });
  }

  /** Runs work to completion outside simulated time. */
  async finish<T>(doing: Promise<T>): Promise<T> {
    let isOver = false;
    const over = () => {
      isOver = true;
    };
    doing.then(over, over);
    while (!isOver) await this.settle();
    return doing;
  }

  /** Resolves when all promises have settled that depend only on other promises and on tracked work. */
  readonly settle = (): Promise<void> =>
    new Promise((resolve) => this.turns.add(() => this.#afterTurn(resolve)));

  /** Usually no work was submitted between two timers, so that case should cost only the turn. */
  #afterTurn(settled: () => void): void {
    if (this.#handed.length === 0) settled();
    else void this.#takeBack().then(settled);
  }

  async #takeBack(): Promise<void> {
    for (let first = this.#handed[0]; first !== undefined; first = this.#handed[0]) {
      while (!first.isDone) await pollThreads();
      this.#handed.shift();
      first.release();
      await this.turns.next();
    }
  }
}

/** One turn of the real event loop, in which other threads deliver their results. */
function pollThreads(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}
