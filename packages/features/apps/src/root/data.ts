// The tasks that copy an app's data: aside, to another node, and into backups.
import { MeshError } from "@pi-controller/schema";
import { MAX_APP_FILE_BYTES } from "../contract/index.ts";
import { activate } from "./activation.ts";
import type { AppData } from "./app-data.ts";
import { dropUnfitContainers } from "./early-containers.ts";
import { isNearlyFull, reserveSpace } from "./full-disk.ts";
import { hideNewStores } from "./hidden-stores.ts";
import type { MountLayout } from "./inputs.ts";
import { discard, type KeptLabel, save } from "./kept.ts";
import { receiveData } from "./live-copy/receiver.ts";
import { sendData } from "./live-copy/sender.ts";
import { siteOf } from "./mount-site.ts";
import { mountedData, noteBackup } from "./mounted-data.ts";
import { pauseOf } from "./pause.ts";
import { placesOf, revisionFolder, taskPlacesOf } from "./places.ts";
import { type Restic, withRestic } from "./restic.ts";
import { listFiles, restoreFile, sendFile } from "./snapshot-files.ts";
import { backUp, restore, tryRestore } from "./snapshots.ts";
import { createAppFolder, readMode, requireInstallation, requireWholeData } from "./state.ts";
import type { TaskContext, TaskOf } from "./task-context.ts";

export const dataTasks = {
  async save(context: TaskContext, { app, kept, next, reason }: TaskOf<"save">) {
    await requireWholeData(context.access, app);
    return save(dataOf(context, app, next), labelOf(context, kept, reason));
  },

  async activate(context: TaskContext, { app, kept, reason, setAsideAs }: TaskOf<"activate">) {
    await requireInactive(context, app);
    const setAside = labelOf(context, setAsideAs, reason);
    const data = dataOf(context, app);
    if (reason === "move" && kept !== null) await dropUnfitContainers(data, app, kept);
    const summary = await activate(data, { kept, setAside });
    await hideNewStores(context.access, app);
    return summary;
  },

  async discard(context: TaskContext, { app, kept }: TaskOf<"discard">) {
    await discard(await wholeDataOf(context, app), kept);
  },

  async export(context: TaskContext, { app, endpoint }: TaskOf<"export">) {
    const { clock, signal } = context;
    const requireHeld = (): Promise<void> => requireInactive(context, app);
    const data = await wholeDataOf(context, app);
    return sendData({ clock, data, requireHeld }, endpoint, signal);
  },

  async import(context: TaskContext, { app, endpoint, kept }: TaskOf<"import">) {
    await createAppFolder(context.access, app);
    return receiveData(dataOf(context, app), endpoint, labelOf(context, kept, "move"), context.signal);
  },

  async backup(context: TaskContext, task: TaskOf<"backup">) {
    const { access, clock } = context;
    const { app, digest } = task;
    const data = await wholeDataOf(context, app);
    if ((await requireInstallation(access, app)).digest !== digest)
      throw new MeshError("ABORTED", `App ${app} is being updated`);
    await noteBackup(siteOf(access, app));
    await reserveSpace(access, data.folder);
    const files = [];
    for (const file of task.bundle.files) {
      const content = await access.readPart(
        `${revisionFolder(app, digest)}/${file.path}`,
        0,
        MAX_APP_FILE_BYTES,
      );
      files.push({ ...file, content: Buffer.from(content).toString("base64") });
    }
    const request = { ...task, bundle: { ...task.bundle, files } };
    return usingRestic(context, task, (restic) => backUp({ clock, data, restic }, request));
  },

  trial: (context: TaskContext, task: TaskOf<"trial">) =>
    usingRestic(context, task, (restic) => tryRestore(dataOf(context, task.app), restic, task.snapshot)),

  "list-files": (context: TaskContext, task: TaskOf<"list-files">) =>
    usingRestic(context, task, (restic) => listFiles(dataOf(context, task.app), restic, task)),

  "send-file": (context: TaskContext, task: TaskOf<"send-file">) =>
    usingRestic(context, task, (restic) => sendFile(dataOf(context, task.app), restic, task)),

  "restore-file": (context: TaskContext, task: TaskOf<"restore-file">) =>
    usingRestic(context, task, async (restic) =>
      restoreFile(await wholeDataOf(context, task.app), restic, task),
    ),

  async restore(context: TaskContext, task: TaskOf<"restore">) {
    const { app, kept, snapshot } = task;
    await createAppFolder(context.access, app);
    const label = { ...labelOf(context, kept, "restore"), withoutHostData: task.withoutHostData };
    return usingRestic(context, task, (restic) => restore(dataOf(context, app), restic, snapshot, label));
  },
};

/** @param next a revision that is about to be installed */
export function dataOf(
  context: Pick<TaskContext, "access" | "clock">,
  app: string,
  next?: MountLayout,
): AppData {
  return { ...mountedData(siteOf(context.access, app), next), ...pauseOf(context, app) };
}

async function wholeDataOf(context: TaskContext, app: string): Promise<AppData> {
  await requireWholeData(context.access, app);
  return dataOf(context, app);
}

/** An active copy would start again at the next boot. */
async function requireInactive({ access }: TaskContext, app: string): Promise<void> {
  if ((await readMode(access, app))?.mode !== "active") return;
  throw new MeshError("FAILED_PRECONDITION", `App ${app} must be held or stopped first`);
}

function labelOf({ clock }: TaskContext, id: string, reason: KeptLabel["reason"]): KeptLabel {
  return { id, reason, at: new Date(clock.now()).toISOString() };
}

async function usingRestic<T>(
  { access, id, signal }: TaskContext,
  {
    app,
    kind,
    repository,
  }: TaskOf<"backup" | "list-files" | "restore" | "restore-file" | "send-file" | "trial">,
  use: (restic: Restic) => Promise<T>,
): Promise<T> {
  const secrets = `${taskPlacesOf(id).folder}/restic`;
  const isDiskFull = kind === "backup" && (await isNearlyFull(placesOf(app).folder));
  // A restore must prove that the keeper has everything.
  const cache = kind === "backup" && !isDiskFull && { cache: `${placesOf(app).folder}/cache` };
  return withRestic(access, { repository, secrets, signal, isDiskFull, ...cache }, use);
}
