import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { serveMethod } from "@pi-controller/mesh";
import { implement } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import type { manifest } from "../manifest.ts";
import type { DirectoriesPort } from "../ports.ts";
import { ArchiveKeys } from "./archive-keys.ts";
import {
  archiveMethod,
  directoriesBackupPart,
  restoreAtNode,
  type SavedDirectory,
  usedMethod,
} from "./backup-part.ts";
import type { JobDirectories } from "./job-directories.ts";
import type { OwnArchives } from "./own-archives.ts";
import { directoryProcedures } from "./procedures.ts";

type Context = FeatureContext<typeof manifest>;
type Parts = Required<Pick<Feature, "backupParts" | "procedures" | "services">>;

/** The directories of jobs, which are loaded when a run, a user or a backup first needs them. */
export function directoriesFeature(context: Context): Parts & { readonly port: DirectoriesPort } {
  let loading: Promise<JobDirectories> | undefined;
  const load = (): Promise<JobDirectories> =>
    (loading ??= import("./create-directories.ts").then(({ createDirectories }) =>
      createDirectories(context, context.paths.directory),
    ));
  const backups = directoryBackups(context, load);
  return {
    procedures: [...directoryProcedures(context, load), ...backups.procedures],
    backupParts: backups.backupParts,
    services: [
      { name: "job directories", start: async () => undefined, stop: async () => (await loading)?.stop() },
      ...backups.services,
    ],
    port: {
      open: async (run, use) => (await load()).open(run, use),
      close: async (run) => (await loading)?.close(run),
    },
  };
}

function directoryBackups(context: Context, directories: () => Promise<JobDirectories>): Parts {
  const { network } = context;
  const keys = new ArchiveKeys(context);
  let loading: Promise<OwnArchives> | undefined;
  const own = (): Promise<OwnArchives> =>
    (loading ??= import("./own-archives.ts").then(
      async ({ OwnArchives }) => new OwnArchives({ ...context, directories: await directories(), keys }),
    ));
  const part: BackupPart<SavedDirectory[]> = {
    ...directoriesBackupPart(context),
    secrets: {
      neededBy: (saved) => saved.flatMap(({ files }) => files?.archive.keyDigest ?? []),
      // Its keys only protect the files in backups.
      namesIn: () => [],
    },
    save: async () => (await import("./saving.ts")).saveDirectories(context, await own()),
    compare: async (saved, request) => (await import("./restoring.ts")).compareDirectories(saved, request),
  };
  return {
    backupParts: [part],
    procedures: [implement(restoreAtNode, async (input) => (await own()).receive(input))],
    services: [
      keys.sealer,
      backgroundService("job directories for backups", (subscriptions) =>
        subscriptions.add(
          serveMethod(network, usedMethod, async () => (await own()).used()),
          serveMethod(network, archiveMethod, async ({ key }, { from }) => (await own()).pack(key, from)),
        ),
      ),
    ],
  };
}
