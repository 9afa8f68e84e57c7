import type { RunSpec } from "../runner/run-spec.ts";
import type { RunPlaces } from "./places.ts";

export const PODMAN = "/usr/bin/podman";
/** The only runtime with which podman can leave a container in its caller's cgroup. */
export const CRUN = "/usr/bin/crun";
/** Forwards signals to a container's program, which as process 1 would ignore them. */
export const CONTAINER_INIT = "/usr/bin/catatonit";
/** Resources that podman, conmon and the supervisor need in the run's cgroup. */
export const PODMAN_OVERHEAD = { memoryBytes: 64 * 2 ** 20, tasks: 64 } as const;

const CONTAINER_WORK_DIRECTORY = "/work";

interface ContainerOptions extends Pick<RunPlaces, "container" | "pinSockets"> {
  readonly workDirectory: string;
  readonly envFile: string;
  /** The user id in the container, unless the run is as root. */
  readonly owner: number;
  readonly hasContainerInit: boolean;
}

/** The command that runs an image. */
export function podmanCommand(spec: RunSpec, options: ContainerOptions): readonly string[] {
  const { asRoot, hasPins, limits, program, terminal } = spec;
  const { container, envFile, hasContainerInit, owner, pinSockets, workDirectory } = options;
  if (program.kind !== "image") throw new TypeError(`A ${program.kind} does not run in a container`);
  return [
    ...[PODMAN, `--runtime=${CRUN}`, "run", "--quiet", "--replace", `--name=${container}`],
    // By default a container leaves the unit's cgroup, and with it the unit's limits and deadline.
    "--cgroups=disabled",
    ...["--sdnotify=ignore", "--no-healthcheck", "--log-driver=none", "--network=host"],
    ...(asRoot ? [] : [`--user=${owner}:${owner}`, "--cap-drop=all", "--security-opt=no-new-privileges"]),
    ...["--read-only", "--read-only-tmpfs=false", "--image-volume=tmpfs", `--shm-size=${limits.diskBytes}b`],
    ...["/run", "/tmp", "/var/tmp"].map((path) => `--tmpfs=${path}:mode=1777,size=${limits.diskBytes}`),
    `--volume=${workDirectory}:${CONTAINER_WORK_DIRECTORY}`,
    // An image's own command may rely on the image's working directory.
    ...(spec.inputs.length + spec.outputs.length > 0 ? [`--workdir=${CONTAINER_WORK_DIRECTORY}`] : []),
    ...(hasPins ? [`--volume=${pinSockets}:${pinSockets}:ro`] : []),
    ...(hasContainerInit ? ["--init", `--init-path=${CONTAINER_INIT}`] : []),
    ...(terminal === undefined ? [] : ["--interactive", "--tty"]),
    `--env-file=${envFile}`,
    ...["--", program.image, ...program.args],
  ];
}

/** The content of the container's environment file, which keeps secrets off the command line. */
export function podmanEnvironment({ env }: RunSpec): string {
  return Object.entries(env)
    .map(([name, value]) => `${name}=${value}\n`)
    .join("");
}
