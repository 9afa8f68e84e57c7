import type { Job, PlacementPreview, Run } from "../contract/index.ts";

/** Where a job runs, such as `pi-a, pi-b` or `anywhere`. */
export function placementText({ placement, targets }: Pick<Job, "placement" | "targets">): string {
  switch (placement.kind) {
    case "anywhere":
      return "anywhere";
    case "all":
      return "all nodes";
    case "nodes":
      return targets.map(({ name }) => name).join(", ");
    case "selector":
      return `nodes with ${placement.selector}`;
    case "cluster":
      return `cluster ${placement.cluster}`;
  }
}

/** When a job runs, such as `30 2 * * * (Europe/Berlin)`. */
export function scheduleText({ kind, schedule }: Pick<Job, "kind" | "schedule">): string {
  if (schedule !== null) return `${schedule.cron} (${schedule.timeZone})`;
  return kind === "service" ? "always" : "once";
}

/** Why a run waits, or how it ended. Empty if its state says it all. */
export function exitText({ exitCode, reason, signal }: Pick<Run, "exitCode" | "reason" | "signal">): string {
  if (reason !== null) return reason;
  if (signal !== null) return `killed by ${signal}`;
  return exitCode === null || exitCode === 0 ? "" : `exit code ${exitCode}`;
}

/** Whether a node would run a job, and why not. */
export function verdictText({ isChosen, reasons }: PlacementPreview["nodes"][number]): string {
  if (reasons.length === 0) return isChosen ? "yes" : "no, but eligible";
  return `${isChosen ? "not yet" : "no"}: ${reasons.join(", ")}`;
}

/** A command as one would type it into a shell. Only for display: jobs receive their arguments as a list. */
export function commandText(command: readonly string[]): string {
  return command
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`))
    .join(" ");
}
