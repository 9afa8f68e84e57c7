import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

const MAX_WAITING_EDITS = 256;

/** Orders the edits of one kind. */
export class EditQueue {
  readonly #queue = new SerialQueue({
    maxWaiting: MAX_WAITING_EDITS,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many changes are waiting"),
  });
  /** By name: the tasks of `beside` that are running. */
  readonly #running = new Map<string, Promise<unknown>>();

  /** Runs a task while no other one does. */
  alone<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.#queue.run(async () => {
      await Promise.allSettled(this.#running.values());
      return task();
    });
  }

  /** Runs a task beside those for other names, so that they can share their writes. */
  async beside<Result>(name: string, task: () => Promise<Result>): Promise<Result> {
    const { result } = await this.#queue.run(async () => {
      await this.#running.get(name)?.catch(() => undefined);
      const running = task().finally(() => this.#running.delete(name));
      this.#running.set(name, running);
      return { result: running };
    });
    return result;
  }
}
