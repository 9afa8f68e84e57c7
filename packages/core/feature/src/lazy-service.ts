import type { Logger, Service, Unsubscribe } from "@pi-controller/runtime";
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

interface RecordSource {
  readonly logger: Logger;
  /** The service's collection in the mesh document. */
  readonly published: () => { all(): readonly unknown[]; observe(listener: () => void): Unsubscribe };
  /** Whether this node has a state file for the service. */
  readonly isStored: () => boolean;
}

/** Also loads its service as soon as there is a signed record, so that the signature is verified while it is valid. */
export class RecordLoader<T extends Service> extends LazyService<T> {
  readonly #source: RecordSource;
  #unsubscribe: Unsubscribe | undefined;

  constructor(name: string, source: RecordSource, create: () => Promise<T>) {
    super(name, create);
    this.#source = source;
  }

  override async start(): Promise<void> {
    await super.start();
    this.#unsubscribe = this.#source.published().observe(() => void this.ifUsed());
    await this.ifUsed();
  }

  override stop(): Promise<void> {
    this.#unsubscribe?.();
    return super.stop();
  }

  /** Never rejects. */
  async ifUsed(): Promise<T | undefined> {
    const { isStored, logger, published } = this.#source;
    if (this.loaded !== undefined) return this.loaded;
    if (published().all().length === 0 && !isStored()) return undefined;
    return this.load().catch((error: unknown) => {
      logger.warn({ error }, `Could not load the ${this.name}`);
      return undefined;
    });
  }
}
