// Compose's command line. Planning and starting share it, so that both read the files in the same way.
import { isHookName } from "../plan/compose-config.ts";
import type { Revision } from "./inputs.ts";
import { placesOf, revisionFolder } from "./places.ts";
import type { Installation } from "./results.ts";

/** A command prefix that leaves only the variables that Compose files commonly expect. */
export function composeEnvironment(app: string): readonly string[] {
  const path = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin";
  return ["/usr/bin/env", "--ignore-environment", path, "HOME=/root", `PWD=${placesOf(app).project}`];
}

/** The command up to Compose's verb. */
export function composeArguments({ app, composeFiles, profiles }: Revision): readonly string[] {
  return [
    ...["docker", "compose", "--ansi=never", `--project-name=${app}`],
    ...composeFiles.map((path) => `--file=${placesOf(app).project}/${path}`),
    ...profiles.map((profile) => `--profile=${profile}`),
  ];
}

/**
 * The arguments of `unshare` that run Compose on the installed revision, up to its verb. A container can write to the project's
 * folder, and would become root by editing the Compose file there. So Compose sees the revision's own files at that path, while
 * Docker mounts the real folder.
 */
export function composeCommand(installation: Installation): readonly string[] {
  const { app, digest, imageIds } = installation;
  const { hookOverride, override, project } = placesOf(app);
  const showRevision = 'mount --bind -o ro "$1" "$2" && cd "$2" && shift 2 && exec "$@"';
  return [
    ...["--mount", "sh", "-c", showRevision, "sh", revisionFolder(app, digest), project],
    ...[...composeEnvironment(app), ...composeArguments(installation), `--file=${override}`],
    ...(Object.keys(imageIds).some(isHookName) ? [`--file=${hookOverride}`] : []),
  ];
}
