// Finds how to run a shell or command in a Compose app's container. The peer never names a container itself.
import { APP_LABEL, cleanText, type ProgramResult, type RootAccess } from "@pi-controller/hosts";
import { requireAllowed } from "@pi-controller/hosts/app-permission";
import { MeshError } from "@pi-controller/schema";
import type { AppContainer } from "../runner/run-spec.ts";

export interface AppShell {
  /** The command line before Docker's options. */
  readonly client: readonly string[];
  /** The container or service, and the command. */
  readonly operands: readonly string[];
  readonly isOneOff: boolean;
}

/** Only the apps feature knows an app's Compose files. Its program checks the app, and then executes `docker compose run`. */
const RUN_ONE_OFF = ["/usr/lib/pi-controller/node", "/usr/lib/pi-controller/apps.mjs", "run"];

/** Best first. The last one is for an image whose `PATH` leaves out `/bin`. */
const SHELLS = ["bash", "sh", "/bin/sh"];
/** The exit codes of `docker exec` for a program that cannot be run, or does not exist. */
const NO_PROGRAM: readonly (number | null)[] = [126, 127];
const DOCKER_TIMEOUT_MS = 20_000;

/**
 * Of several replicas, it takes the first that is running.
 *
 * @throws MeshError PERMISSION_DENIED unless the node allows apps; FAILED_PRECONDITION if the service is not running or has no
 * shell; UNAVAILABLE if Docker fails
 */
export async function findAppShell(
  access: RootAccess,
  { app, command, service }: AppContainer,
): Promise<AppShell> {
  await requireAllowed(access);
  const { argv = [], isOneOff = false, user, workdir } = command ?? {};
  const options = Object.entries({ user, workdir }).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}=${value}`],
  );
  if (isOneOff)
    return { client: [...RUN_ONE_OFF, app, service, ...options], operands: [service, ...argv], isOneOff };
  const client = ["docker", "exec", ...options];
  const docker = (...args: string[]) => access.run("docker", args, { timeoutMs: DOCKER_TIMEOUT_MS });
  const listed = await docker(
    ...["container", "ls", "--format={{.Names}} {{.ID}}", "--filter=status=running"],
    `--filter=label=${APP_LABEL}=${app}`,
    `--filter=label=com.docker.compose.service=${service}`,
    "--filter=label=com.docker.compose.oneoff=False",
  );
  if (listed.exitCode !== 0) throw dockerFailure(listed);
  const [first] = listed.stdout.split("\n").filter(Boolean).toSorted();
  const containerId = first?.split(" ").at(-1);
  const subject = `Service ${service} of app ${app}`;
  if (containerId === undefined) throw new MeshError("FAILED_PRECONDITION", `${subject} is not running`);
  if (argv.length > 0) return { client, operands: [containerId, ...argv], isOneOff };
  for (const shell of SHELLS) {
    const tried = await docker("exec", containerId, shell, "-c", ":");
    if (tried.exitCode === 0) return { client, operands: [containerId, shell], isOneOff };
    if (!NO_PROGRAM.includes(tried.exitCode)) throw dockerFailure(tried);
  }
  throw new MeshError("FAILED_PRECONDITION", `${subject} has no shell: its image has neither bash nor sh`);
}

function dockerFailure({ exitCode, stderr }: ProgramResult): MeshError {
  const reason = cleanText(stderr).trim().slice(0, 300) || `exit code ${exitCode}`;
  return new MeshError("UNAVAILABLE", `Docker could not open a shell: ${reason}`);
}
