// Docker's command line. Frequent questions go through `docker-api.ts` instead.
import { cleanText, NOT_FOUND_EXIT_CODE, type ProgramResult, type RootAccess } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";

/** A Pi that is starting containers can take long to answer. */
export const DEFAULT_TIMEOUT_MS = 120_000;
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

/** @returns UNAVAILABLE if Docker is not running, RESOURCE_EXHAUSTED if the disk is full, and else FAILED_PRECONDITION */
export function dockerFailure({ exitCode, stderr }: ProgramResult): MeshError {
  if (exitCode === NOT_FOUND_EXIT_CODE && stderr.endsWith("docker: not found")) {
    return new MeshError("FAILED_PRECONDITION", "Docker is not installed on this node");
  }
  if (NO_DAEMON.test(stderr)) return notRunning();
  // Progress comes first, and the error last.
  const message = linesOf(cleanText(stderr)).at(-1) ?? `Docker failed with exit code ${exitCode}`;
  return dockerError(message.replace("Error response from daemon: ", ""), stderr);
}

/** @param output all that Docker has said, which may tell that the disk is full */
export function dockerError(message: string, output = message): MeshError {
  const text = message.slice(0, MAX_MESSAGE_LENGTH);
  if (!/no space left on device/i.test(output)) return new MeshError("FAILED_PRECONDITION", text);
  return new MeshError("RESOURCE_EXHAUSTED", text, { reason: "DISK_FULL" });
}

export function notRunning(): MeshError {
  return new MeshError("UNAVAILABLE", "Docker is not running on this node. See: systemctl status docker");
}

export function linesOf(text: string): readonly string[] {
  return text.split("\n").filter((line) => line.trim() !== "");
}
