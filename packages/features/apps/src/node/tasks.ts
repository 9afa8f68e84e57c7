import type { AppsComponents } from "../components.ts";
import type { AppTask, TaskResult } from "../root/index.ts";
import { performTask, type TaskOptions } from "../root/task-client.ts";

type Components = Pick<AppsComponents, "clock" | "logger" | "newId" | "root">;

/** Runs root tasks, and knows which are running. */
export class Tasks {
  /** The apps whose backup `cancelBackups` has ended. Whoever reports that backup's outcome removes the entry. */
  readonly cancelledBackups = new Set<string>();
  readonly #components: Components;
  readonly #stopped = new AbortController();
  /** By id. */
  readonly #running = new Map<string, { readonly kind: AppTask["kind"]; readonly app: string | undefined }>();

  constructor(components: Components) {
    this.#components = components;
  }

  /** Stops waiting for the tasks, which keep running. */
  stop(): void {
    this.#stopped.abort();
  }

  /**
   * @param options.signal cancels the task
   * @param options.id the task's id; by default a new one
   * @throws MeshError whose message may contain the app's secrets
   */
  async run<Task extends AppTask>(
    task: Task,
    options: TaskOptions & { readonly id?: string } = {},
  ): Promise<TaskResult<Task["kind"]>> {
    const signal = AbortSignal.any([this.#stopped.signal, ...(options.signal ? [options.signal] : [])]);
    signal.throwIfAborted();
    const { id = this.#components.newId() } = options;
    this.#running.set(id, { kind: task.kind, app: "app" in task ? task.app : undefined });
    try {
      return await performTask(this.#components, id, task, { ...options, signal });
    } catch (error) {
      // The app's next task waits for this one, so nobody else has to.
      if (options.signal?.aborted === true) void this.#cancel(id);
      throw error;
    } finally {
      this.#running.delete(id);
    }
  }

  /** Aborts when the peer stops. */
  get signal(): AbortSignal {
    return this.#stopped.signal;
  }

  isRunning(app: string): boolean {
    return [...this.#running.values()].some((task) => task.app === app);
  }

  /** An app runs one task at a time, so a change would otherwise leave it stopped for as long as a backup takes. */
  async cancelBackups(app: string): Promise<void> {
    for (const [id, task] of this.#running) {
      if (task.app !== app || (task.kind !== "backup" && task.kind !== "trial")) continue;
      this.cancelledBackups.add(app);
      await this.#cancel(id);
    }
  }

  /** Cancels a task that an earlier run of the peer started, if it is still running. Never rejects. */
  async cancelOrphan(id: string): Promise<void> {
    const task = await this.#components.root.readAppTask(id).catch(() => undefined);
    if (task?.state === "running") await this.#cancel(id);
  }

  async #cancel(id: string): Promise<void> {
    const { logger, root } = this.#components;
    await root.cancelAppTask(id).catch((error: unknown) => logger.info({ error }, "Could not cancel a task"));
  }
}
