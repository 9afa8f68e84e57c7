import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { AppsClient, AppTask, TaskResult } from "./index.ts";

const FIRST_POLL_MS = 50;
const LONGEST_POLL_MS = 1_000;

export interface TaskClientComponents {
  readonly root: Pick<AppsClient, "startAppTask" | "readAppTask">;
  readonly clock: Clock;
}

export interface TaskOptions {
  /** Ends the wait. The task goes on, so that a restarted peer finds it by its id; `cancelAppTask` ends it. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (text: string) => void;
}

/**
 * Starts a task from the peer, unless it is running or has succeeded, and waits for its result.
 *
 * @throws MeshError if the task fails. Its message may contain the app's secrets
 */
export async function performTask<Task extends AppTask>(
  { clock, root }: TaskClientComponents,
  id: string,
  task: Task,
  { onProgress, signal }: TaskOptions = {},
): Promise<TaskResult<Task["kind"]>> {
  await root.startAppTask({ id, task });
  for (let pauseMs = FIRST_POLL_MS; ; pauseMs = Math.min(pauseMs * 1.1, LONGEST_POLL_MS)) {
    await sleep(clock, pauseMs, signal);
    const status = await root.readAppTask(id);
    if (status.state === "succeeded") return status.result as TaskResult<Task["kind"]>;
    if (status.state === "failed") throw new MeshError(status.code, status.message);
    if (status.state === "missing") throw new MeshError("ABORTED", "The node restarted during the task");
    if (status.progress !== null) onProgress?.(status.progress);
  }
}
