import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { manifest } from "../manifest.ts";
import type { DirectoriesPort } from "../ports.ts";
import { directoriesBackupPart } from "./backup-part.ts";
import type { JobDirectories } from "./job-directories.ts";
import { directoryProcedures } from "./procedures.ts";

/** The directories of jobs, which are loaded when a run or a user first needs them. */
export function directoriesFeature(
  context: FeatureContext<typeof manifest>,
): Required<Pick<Feature, "backupParts" | "procedures" | "services">> & { readonly port: DirectoriesPort } {
  let loading: Promise<JobDirectories> | undefined;
  const load = (): Promise<JobDirectories> =>
    (loading ??= import("./create-directories.ts").then(({ createDirectories }) =>
      createDirectories(context, context.paths.directory),
    ));
  return {
    procedures: directoryProcedures(context, load),
    backupParts: [directoriesBackupPart(context)],
    services: [
      { name: "job directories", start: async () => undefined, stop: async () => (await loading)?.stop() },
    ],
    port: {
      open: async (run, use) => (await load()).open(run, use),
      close: async (run) => (await loading)?.close(run),
    },
  };
}
