import { SerialQueue } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** Serializes calls to one device. @param maxWaiting queue length beyond which calls are rejected */
export function deviceQueue(maxWaiting = 256): SerialQueue {
  const refusal = () =>
    new MeshError("RESOURCE_EXHAUSTED", "The hardware is overloaded: try again in a moment", {
      retryAfterMs: 1_000,
    });
  return new SerialQueue({ maxWaiting, refusal });
}

export interface LazyDeviceFileComponents<Handle> {
  readonly open: () => Promise<Handle>;
  readonly close: (handle: Handle) => Promise<void>;
}

/** A device file used by one task at a time. It is opened lazily, kept open, and reopened after a close. */
export class LazyDeviceFile<Handle> {
  readonly #components: LazyDeviceFileComponents<Handle>;
  readonly #queue = deviceQueue();
  #handle: Handle | undefined;

  constructor(components: LazyDeviceFileComponents<Handle>) {
    this.#components = components;
  }

  /** @throws as `SerialQueue.run` */
  run<T>(task: () => Promise<T>): Promise<T> {
    return this.#queue.run(task);
  }

  /** Call only from within a task. @throws whatever `open` throws */
  async handle(): Promise<Handle> {
    this.#handle ??= await this.#components.open();
    return this.#handle;
  }

  /**
   * Call only from within a task. Does nothing if the file is not open.
   *
   * @throws whatever `close` throws; the next use still reopens the file
   */
  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = undefined;
    if (handle !== undefined) await this.#components.close(handle);
  }

  /** Closes the file after the queued tasks have run. */
  stop(): Promise<void> {
    return this.run(() => this.close());
  }
}
