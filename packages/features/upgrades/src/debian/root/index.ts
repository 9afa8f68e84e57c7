// Every peer loads the allow-list, so each action imports its code when it runs.
import {
  rootAction,
  type Simulation,
  succeeded,
  trialIdSchema,
  unprivilegedAction,
} from "@pi-controller/hosts";
import * as z from "zod";
import { updateTaskKinds } from "../../contract/debian.ts";
import { UPDATE_UNIT } from "../../contract/machine-state.ts";

/** The root actions for Debian's updates. They are part of `upgradeActions`. */
export const debianActions = {
  /**
   * Starts a task in a unit of its own, or resumes it. It does nothing for a task that has ended.
   *
   * @throws MeshError ABORTED while another task is running
   */
  beginUpdateTask: rootAction({
    effect: "write",
    input: z.strictObject({ id: trialIdSchema, kind: z.enum(updateTaskKinds) }),
    inputName: "task",
    summarize: ({ id, kind }) => `${kind} ${id}`,
    run: async (access, task) => (await import("./update-task.ts")).beginUpdateTask(access, task),
  }),
  /** The latest task; null if there has been none. It only reads small files, so it can be polled. */
  updateTask: unprivilegedAction(async (access) => (await import("./update-task.ts")).updateTask(access)),
  /** The id of the latest task that has installed updates since the machine booted; null if none has. */
  installedThisBoot: unprivilegedAction(async (access) =>
    (await import("./update-task.ts")).installedThisBoot(access),
  ),
  packageReport: unprivilegedAction(async (access) =>
    (await import("./package-report.ts")).packageReport(access),
  ),
};

/** They replace the whole unit, because its script would update the computer that runs the simulation. */
export const debianPrograms: NonNullable<Simulation["programs"]> = {
  [`systemctl enable ${UPDATE_UNIT}`]: () => succeeded(),
  [`systemctl start ${UPDATE_UNIT}`]: async (_args, machine) =>
    (await import("./simulation.ts")).runTask(machine),
  "dpkg-query --no-pager": async (_args, machine) => (await import("./simulation.ts")).listPackages(machine),
};
