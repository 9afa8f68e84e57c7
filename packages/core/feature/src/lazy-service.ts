import type { Service } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** A service that is imported, created and started on first use, and stopped with the peer. */
export class LazyService<T extends Service> implements Service {
  readonly name: string;
  readonly #create: () => Promise<T>;
  #running: AbortController | undefined;
  #loading: Promise<T> | undefined;
  #loaded: T | undefined;

  constructor(name: string, create: () => Promise<T>) {
    this.name = name;
    this.#create = create;
  }

  /** Undefined until it has been used. */
  get loaded(): T | undefined {
    return this.#loaded;
  }

  async start(): Promise<void> {
    this.#running = new AbortController();
  }

  async stop(): Promise<void> {
    this.#running?.abort();
    this.#running = undefined;
    await this.#loading?.catch(() => undefined);
    await this.#loaded?.stop();
    this.#loading = undefined;
    this.#loaded = undefined;
  }

  /** @throws MeshError UNAVAILABLE while the peer starts or stops; the service's own error, after which the next call tries again */
  async load(): Promise<T> {
    if (this.#running === undefined)
      throw new MeshError("UNAVAILABLE", "This node is starting up or shutting down");
    this.#loading ??= this.#startService(this.#running.signal).catch((error: unknown) => {
      this.#loading = undefined;
      throw error;
    });
    return this.#loading;
  }

  async #startService(signal: AbortSignal): Promise<T> {
    const service = await this.#create();
    try {
      await service.start(signal);
    } catch (error) {
      await service.stop();
      throw error;
    }
    this.#loaded = service;
    return service;
  }
}
