// Hints for when `pictl run` does not do what its user probably meant.
import { type Job, type JobSpec, jobKindOf } from "../contract/index.ts";

const COMMAND_NOT_FOUND = 127;
const SHELL_SYNTAX = /[\s|&;<>$`*=]/;

export const WAITING_HINT = "Ctrl-C cancels the job. Add --dry-run to see where it fits without waiting";

/** For a whole command line that was taken as the name of a program. */
export function shellHint({ command: [program = ""], script }: JobSpec, { latestRuns }: Job): string | null {
  const wasNotFound = latestRuns.some(({ exitCode }) => exitCode === COMMAND_NOT_FOUND);
  return wasNotFound && script === undefined && SHELL_SYNTAX.test(program)
    ? "There is no shell to split the command at spaces, or to handle pipes and variables. Add --shell for one"
    : null;
}

/** Why a job for all nodes or a selector was refused for lack of nodes; null for other placements. */
export function noTargetsText({ needs, placement }: JobSpec): string | null {
  if (placement.kind === "all") {
    return "No node meets the job's requirements; --dry-run shows why. Without --all, the job waits for one that does";
  }
  if (placement.kind !== "selector") return null;
  const hasNeeds = Object.values(needs).some((need) => need !== undefined);
  const needsText = hasNeeds ? " and meets the job's requirements; --dry-run shows why" : "";
  return `No node matches -l ${placement.selector}${needsText}. With --label instead, the job waits for one that does`;
}

/** For a schedule or service with secrets. @param aliveNodes at its submission */
export function fewKeepersHint(spec: JobSpec, aliveNodes: number): string | null {
  const hasKeepers = !["nodes", "cluster"].includes(spec.placement.kind);
  if (!hasKeepers || jobKindOf(spec) === "once" || aliveNodes > 1) return null;
  return "The job's secrets are stored on only one node, so other nodes cannot get them while that node is down. They spread by themselves once more nodes are running";
}
