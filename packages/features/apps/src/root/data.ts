// The tasks that copy an app's data: aside, to another node, and into backups.
import { MeshError } from "@pi-controller/schema";
import { MAX_APP_FILE_BYTES } from "../contract/index.ts";
import type { AppData } from "./app-data.ts";
import { exportData, importData } from "./archive.ts";
import { listContainers, startApp, stopApp } from "./containers.ts";
import { list } from "./docker.ts";
import { activate, discard, type KeptLabel, save } from "./kept.ts";
import { placesOf, revisionFolder, taskPlacesOf } from "./places.ts";
import { type Restic, withRestic } from "./restic.ts";
import { backUp, restore, tryRestore } from "./snapshots.ts";
import { createAppFolder, readMode, requireInstallation, requireWholeData } from "./state.ts";
import type { TaskContext, TaskOf } from "./task-context.ts";
import { createAppVolume, listAppVolumes } from "./volumes.ts";

export const dataTasks = {
  save: async (context: TaskContext, { app, kept, reason }: TaskOf<"save">) =>
    save(await wholeDataOf(context, app), labelOf(context, kept, reason)),

  async activate(context: TaskContext, { app, kept, reason, setAsideAs }: TaskOf<"activate">) {
    await requireInactive(context, app);
    return activate(dataOf(context, app), { kept, setAside: labelOf(context, setAsideAs, reason) });
  },

  async discard(context: TaskContext, { app, kept }: TaskOf<"discard">) {
    await discard(await wholeDataOf(context, app), kept);
  },

  async export(context: TaskContext, { app, endpoint }: TaskOf<"export">) {
    await requireInactive(context, app);
    await exportData(await wholeDataOf(context, app), endpoint, context.signal);
  },

  async import(context: TaskContext, { app, endpoint, kept }: TaskOf<"import">) {
    await createAppFolder(context.access, app);
    return importData(dataOf(context, app), endpoint, labelOf(context, kept, "move"), context.signal);
  },

  async backup(context: TaskContext, task: TaskOf<"backup">) {
    const { access, clock } = context;
    const { app, digest } = task;
    const data = await wholeDataOf(context, app);
    if ((await requireInstallation(access, app)).digest !== digest)
      throw new MeshError("ABORTED", `App ${app} is being updated`);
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

  async restore(context: TaskContext, task: TaskOf<"restore">) {
    const { app, kept, snapshot } = task;
    await createAppFolder(context.access, app);
    const label = labelOf(context, kept, "restore");
    return usingRestic(context, task, (restic) => restore(dataOf(context, app), restic, snapshot, label));
  },
};

export function dataOf({ access }: TaskContext, app: string): AppData {
  const { folder, gate, kept, project } = placesOf(app);
  const parts = async () => [
    { name: "project", path: project },
    ...(await listAppVolumes(access, app)).map(({ name, path }) => ({ name: `volumes/${name}`, path })),
  ];
  return {
    access,
    folder,
    kept,
    parts,
    async claim(name) {
      const own = (await parts()).find((part) => part.name === name);
      if (own !== undefined) return own.path;
      const volume = name.slice("volumes/".length);
      if ((await list(access, "volume")).includes(volume))
        throw new MeshError(
          "ALREADY_EXISTS",
          `This node has a volume ${volume} that is not part of app ${app}`,
        );
      return (await createAppVolume(access, app, volume)).path;
    },
    isRunning: async () =>
      (await listContainers(access, app)).some(({ state }) => state !== "exited" && state !== "created"),
    stop: () => stopApp(access, app),
    async resume() {
      if (await access.exists(gate)) await startApp(access, app);
    },
  };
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

function usingRestic<T>(
  { access, id, signal }: TaskContext,
  { app, kind, repository }: TaskOf<"backup" | "restore" | "trial">,
  use: (restic: Restic) => Promise<T>,
): Promise<T> {
  const secrets = `${taskPlacesOf(id).folder}/restic`;
  // A restore must prove that the keeper has everything.
  const cache = kind === "backup" && { cache: `${placesOf(app).folder}/cache` };
  return withRestic(access, { repository, secrets, signal, ...cache }, use);
}
