// Docker's command line.
import { cleanText, NOT_FOUND_EXIT_CODE, type ProgramResult, type RootAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";

/** A Pi that is starting containers can take long to answer. */
const DEFAULT_TIMEOUT_MS = 120_000;
const MAX_MESSAGE_LENGTH = 700;
const NO_DAEMON = /Cannot connect to the Docker daemon|failed to connect to the docker API/;
const NO_SUCH_OBJECT =
  /no such (?:container|image|object|volume|network)|network \S+ not found|removal of container \S+ is already in progress/i;

/**
 * Runs a Docker command that must succeed.
 *
 * @returns its standard output
 * @throws MeshError as `dockerFailure` describes it
 */
export async function docker(
  access: RootAccess,
  args: readonly string[],
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Promise<string> {
  const result = await access.run("docker", args, { timeoutMs });
  if (result.exitCode !== 0) throw dockerFailure(result);
  return result.stdout;
}

/** Runs a Docker command on objects, and ignores those that do not exist. Without objects it does nothing. */
export async function dockerOn(
  access: RootAccess,
  command: readonly string[],
  objects: readonly string[],
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Promise<string> {
  if (objects.length === 0) return "";
  const result = await access.run("docker", [...command, "--", ...objects], { timeoutMs });
  const isOnlyMissing = linesOf(result.stderr).every((line) => NO_SUCH_OBJECT.test(line));
  if (result.exitCode !== 0 && (result.stderr === "" || !isOnlyMissing)) throw dockerFailure(result);
  return result.stdout;
}

/** Describes those of the objects that exist. */
export async function inspect<Description>(
  access: RootAccess,
  kind: "container" | "image" | "network" | "volume",
  objects: readonly string[],
): Promise<readonly Description[]> {
  return JSON.parse((await dockerOn(access, [kind, "inspect"], objects)) || "[]") as Description[];
}

/** Lists the ids of objects, or the names of volumes. @param label `KEY` or `KEY=VALUE` */
export async function list(
  access: RootAccess,
  kind: "container" | "image" | "network" | "volume",
  label?: string,
): Promise<readonly string[]> {
  const flags = { container: ["--all"], image: ["--all", "--no-trunc"], network: [], volume: [] }[kind];
  const filter = label === undefined ? [] : [`--filter=label=${label}`];
  return linesOf(await docker(access, [kind, "ls", "--quiet", ...flags, ...filter]));
}

/** @returns UNAVAILABLE if Docker is not running, RESOURCE_EXHAUSTED if the disk is full, and else FAILED_PRECONDITION */
export function dockerFailure({ exitCode, stderr }: ProgramResult): MeshError {
  if (exitCode === NOT_FOUND_EXIT_CODE && stderr.endsWith("docker: not found")) {
    return new MeshError("FAILED_PRECONDITION", "Docker is not installed on this node");
  }
  if (NO_DAEMON.test(stderr)) {
    return new MeshError("UNAVAILABLE", "Docker is not running on this node. See: systemctl status docker");
  }
  // Progress comes first, and the error last.
  const message = (linesOf(cleanText(stderr)).at(-1) ?? `Docker failed with exit code ${exitCode}`)
    .replace("Error response from daemon: ", "")
    .slice(0, MAX_MESSAGE_LENGTH);
  const isFull = /no space left on device/i.test(stderr);
  return new MeshError(isFull ? "RESOURCE_EXHAUSTED" : "FAILED_PRECONDITION", message);
}

export function linesOf(text: string): readonly string[] {
  return text.split("\n").filter((line) => line.trim() !== "");
}
