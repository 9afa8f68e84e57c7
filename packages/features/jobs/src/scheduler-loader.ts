import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import type { Database } from "@pi-controller/database";
import { errorMessage, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { openJobDatabase } from "./history/database.ts";
import { findDamagedCopy, hasHistory, recoverHistory } from "./history/recovery.ts";
import type { SchedulerContext } from "./ports.ts";
import type { Scheduler, SchedulerPorts } from "./scheduler.ts";
import type { JobResources } from "./standing/kind.ts";

export interface SchedulerLoaderOptions {
  readonly databasePath: string;
  readonly resources: JobResources;
  readonly ports: () => Omit<SchedulerPorts, "database" | "historyLostAtMs" | "resources">;
}

/** Loads and starts the scheduler when it is first needed, so that a mesh without jobs pays almost nothing for them. */
export class SchedulerLoader implements Service {
  readonly name = "jobs";
  readonly #context: SchedulerContext;
  readonly #options: SchedulerLoaderOptions;
  readonly #subscriptions = new Subscriptions();
  #loading: Promise<Scheduler> | undefined;
  #scheduler: Scheduler | undefined;
  #database: Database | undefined;
  #failure: string | undefined;
  #damagedCopy: string | undefined;
  #isRunning = false;

  constructor(context: SchedulerContext, options: SchedulerLoaderOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Undefined until it has been needed. */
  get loaded(): Scheduler | undefined {
    return this.#scheduler;
  }

  /** Why the scheduler could not start. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** The name of the database that was set aside, as of the last `checkDamagedCopy`. */
  get damagedCopy(): string | undefined {
    return this.#damagedCopy;
  }

  /** Whether this node has ever had a job. */
  get hasJobs(): boolean {
    return this.#database !== undefined || hasHistory(this.#options.databasePath);
  }

  /** Whether this node has ever had a job, or the mesh has a schedule or service. */
  get isInUse(): boolean {
    return this.hasJobs || this.#options.resources.log.ids().length > 0;
  }

  async start(): Promise<void> {
    const { logger } = this.#context;
    // A job database that cannot be used must not keep the peer, and its pins, from starting.
    const load = (): Promise<unknown> =>
      this.load().catch((error: unknown) => logger.error({ error }, "Could not start the job scheduler"));
    this.#isRunning = true;
    this.#subscriptions.add(this.#options.resources.observe(() => this.isInUse && void load()));
    if (this.isInUse) await load();
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    this.#subscriptions.end();
    await this.#loading?.catch(() => undefined);
    await this.#scheduler?.stop();
    await this.#close();
  }

  /** @throws MeshError UNAVAILABLE while the peer starts or stops; the errors of the database */
  async load(): Promise<Scheduler> {
    this.#requireRunning();
    this.#loading ??= this.#create().catch((error: unknown) => {
      this.#loading = undefined;
      this.#failure = errorMessage(error);
      throw error;
    });
    return this.#loading;
  }

  /** @throws file system errors */
  async checkDamagedCopy(): Promise<void> {
    this.#damagedCopy = await findDamagedCopy(this.#options.databasePath);
  }

  async #create(): Promise<Scheduler> {
    const { Scheduler } = await import("./scheduler.ts");
    const historyLostAtMs = await recoverHistory(this.#context, this.#options.databasePath);
    if (historyLostAtMs !== undefined) await this.checkDamagedCopy();
    const database = { exists: () => this.hasJobs, open: () => this.#open() };
    const { ports, resources } = this.#options;
    const scheduler = new Scheduler(this.#context, { ...ports(), database, historyLostAtMs, resources });
    try {
      await scheduler.start();
    } catch (error) {
      await scheduler.stop();
      await this.#close();
      throw error;
    }
    this.#scheduler = scheduler;
    this.#failure = undefined;
    return scheduler;
  }

  #open(): Database {
    const { databasePath } = this.#options;
    this.#requireRunning();
    mkdirSync(dirname(databasePath), { recursive: true, mode: 0o700 });
    this.#database ??= openJobDatabase(databasePath);
    return this.#database;
  }

  async #close(): Promise<void> {
    await this.#database?.close();
    this.#database = undefined;
  }

  #requireRunning(): void {
    if (!this.#isRunning) throw new MeshError("UNAVAILABLE", "This node is starting or shutting down");
  }
}
