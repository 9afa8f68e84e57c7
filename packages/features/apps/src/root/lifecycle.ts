// The tasks that start and remove an app.

import { runChecked } from "@pi-controller/hosts";
import { sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { installBootUnits } from "./boot.ts";
import { sortOut } from "./container-status.ts";
import { listContainers, startApp } from "./containers.ts";
import { dockerOn, list } from "./docker.ts";
import { fence } from "./gate.ts";
import { judgeApp } from "./health.ts";
import { siteOf } from "./mount-site.ts";
import { APP_LABEL, placesOf } from "./places.ts";
import { forgetSightings } from "./presence.ts";
import { requireInstallation } from "./state.ts";
import { eraseAppFolder } from "./stores.ts";
import type { TaskContext, TaskOf } from "./task-context.ts";

const POLL_MS = 250;
const DELETE_TIMEOUT_MS = 3_600_000;

/** @throws MeshError FAILED_PRECONDITION if a service fails, DEADLINE_EXCEEDED if it is not healthy in time */
export async function up(context: TaskContext, task: TaskOf<"up">): Promise<void> {
  const { access, clock } = context;
  await installBootUnits(access);
  if (task.waitSeconds === 0) return startApp(access, task.app);
  const startedMs = clock.monotonic();
  await startApp(access, task.app, { timeoutMs: waitMsOf(task) }).catch((error: unknown) => {
    const isLate = error instanceof MeshError && error.code === "DEADLINE_EXCEEDED";
    throw isLate ? late(task, "Compose was still starting its services") : error;
  });
  await awaitHealth(context, task, startedMs);
}

type Wait = Omit<TaskOf<"await-health">, "kind">;

const waitMsOf = ({ settleSeconds = 0, waitSeconds }: Wait): number => (waitSeconds + settleSeconds) * 1_000;
const late = ({ app, waitSeconds }: Wait, reason: string): MeshError =>
  new MeshError("DEADLINE_EXCEEDED", `App ${app} was not healthy within ${waitSeconds} s. ${reason}`);

/** @param startedMs when the wait began, in monotonic ms. @throws MeshError as `up` does */
export async function awaitHealth(
  { access, clock, progress, signal }: TaskContext,
  wait: Wait,
  startedMs = clock.monotonic(),
): Promise<void> {
  const { app, service, settleSeconds = 0 } = wait;
  const installation = await requireInstallation(access, app);
  const deadline = startedMs + waitMsOf(wait);
  const seen = new Map<
    string,
    {
      readonly restarts: number;
      readonly startedAt: string;
      readonly since: number;
      readonly unhealthySince?: number | undefined;
    }
  >();
  for (;;) {
    const containers = sortOut(await listContainers(access, app), installation).containers.filter(
      (each) => (service ?? each.service) === each.service,
    );
    const now = clock.monotonic();
    const observations = containers.map((container) => {
      const { health, id, restarts, startedAt } = container;
      const first = seen.get(id) ?? { restarts, startedAt, since: now };
      const since = first.startedAt === startedAt ? first.since : now;
      const unhealthySince = health === "unhealthy" ? (first.unhealthySince ?? now) : undefined;
      seen.set(id, { ...first, startedAt, since, unhealthySince });
      return {
        ...container,
        newRestarts: restarts - first.restarts,
        steadyMs: now - since,
        unhealthyMs: now - (unhealthySince ?? now),
      };
    });
    // Stopped containers would pass for finished ones.
    if (!(await access.exists(placesOf(app).gate))) throw new MeshError("ABORTED", `App ${app} was stopped`);
    if (containers.length === 0 && seen.size > 0)
      throw new MeshError("FAILED_PRECONDITION", `The containers of app ${app} were removed`);
    const verdict = judgeApp(observations, settleSeconds * 1_000, now >= deadline);
    if (verdict.state === "ready") return;
    if (verdict.state === "failed") throw new MeshError("FAILED_PRECONDITION", verdict.reason);
    if (now >= deadline) throw late(wait, verdict.reason);
    await progress(verdict.reason);
    await sleep(clock, POLL_MS, signal);
  }
}

/** Fences an app and forgets its installation. Installing the same name again finds the data, unless that is deleted. */
export async function remove({ access }: TaskContext, { app, deleteData }: TaskOf<"remove">): Promise<void> {
  const { folder, installation, lastInstallation } = placesOf(app);
  await fence(access, app);
  if (await access.exists(installation)) await runChecked(access, "mv", [installation, lastInstallation]);
  await forgetSightings(siteOf(access, app));
  if (!deleteData) return;
  // Only those with our label: any other existed before the app.
  await dockerOn(
    access,
    ["volume", "rm"],
    await list(access, "volume", `${APP_LABEL}=${app}`),
    DELETE_TIMEOUT_MS,
  );
  await eraseAppFolder({ access, folder });
}
