// Compose's command line. Planning and starting share it, so that both read the files in the same way.
import type { Revision } from "./inputs.ts";
import { placesOf } from "./places.ts";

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
