// Has Compose read an app's files where `include`, `extends` and `env_file` can reach nothing else.
import { cleanText, type RootAccess, runChecked } from "@pi-controller/hosts";
import { composeArguments, composeEnvironment } from "./compose.ts";
import type { Revision } from "./inputs.ts";
import { requireAllowed } from "./permission.ts";
import { LIVE_FOLDER, placesOf } from "./places.ts";
import type { ResolvedApp } from "./results.ts";
import { findFiles, readableCopy } from "./staging.ts";

/** Holds only mount points. */
const EMPTY_ROOT = `${LIVE_FOLDER}/sandbox`;
const TIME_LIMIT_SECONDS = 60;
/** Fits into the helper's response even if every character is escaped. */
const MAX_CONFIG_BYTES = 900_000;
const MAX_MESSAGES_LENGTH = 16_000;

/** @throws MeshError NOT_FOUND if the files are not staged, PERMISSION_DENIED unless the node allows apps */
export async function resolveApp(access: RootAccess, revision: Revision): Promise<ResolvedApp> {
  await requireAllowed(access);
  // Compose is not root in its sandbox, and `.env` may be private.
  await using files = await readableCopy(access, await findFiles(access, revision));
  const { project } = placesOf(revision.app);
  await runChecked(access, "mkdir", ["--parents", EMPTY_ROOT]);
  const properties = [
    ...["DynamicUser=yes", "PrivateNetwork=yes", "PrivateDevices=yes", "ProtectProc=invisible"],
    ...[`RootDirectory=${EMPTY_ROOT}`, `WorkingDirectory=${project}`],
    `BindReadOnlyPaths=/usr /bin /lib -/lib64 ${files.folder}:${project}`,
    ...["MemoryMax=256M", `RuntimeMaxSec=${TIME_LIMIT_SECONDS}`],
  ];
  // Docker gives up its search for Compose at a folder that it may not enter, such as /root/.docker.
  const environment = [...composeEnvironment(revision.app), "DOCKER_CONFIG=/nonexistent"];
  const command = [...environment, ...composeArguments(revision), "config", "--format=json"];
  const { exitCode, stdout, stderr } = await access.run(
    "systemd-run",
    [
      ...[
        "--quiet",
        "--pipe",
        "--wait",
        "--collect",
        ...properties.map((property) => `--property=${property}`),
      ],
      // systemd expands variables in a command line.
      ...["--", ...command.map((word) => word.replaceAll("$", () => "$$"))],
    ],
    { timeoutMs: 2 * TIME_LIMIT_SECONDS * 1_000 },
  );
  const messages = cleanText(stderr).slice(-MAX_MESSAGES_LENGTH);
  if (exitCode !== 0) {
    return { config: null, messages: messages || `Compose could not read the files (exit code ${exitCode})` };
  }
  if (Buffer.byteLength(stdout) > MAX_CONFIG_BYTES) {
    return { config: null, messages: `The Compose files expand to more than ${MAX_CONFIG_BYTES / 1_000} kB` };
  }
  return { config: stdout, messages };
}
