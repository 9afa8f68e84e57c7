import { ageText, type CommandEntry, command, table } from "@pi-controller/cli-kit";
import type * as z from "zod";
import { listBackups } from "../contract/index.ts";
import { kitAdvice } from "../contract/kit-advice.ts";

type BackupList = z.infer<typeof listBackups.output>;

export const backupList: CommandEntry = command(listBackups, {
  rows: ({ items }) => items,
  columns: [
    { title: "Id", of: ({ id }) => id },
    { title: "Age", of: ({ madeAt }) => ageText(madeAt) },
    { title: "Trial", of: ({ trial }) => trial.state },
    { title: "By", of: ({ by }) => by ?? "schedule" },
    { title: "Copies", of: ({ holders }) => holders.length },
    { title: "Problem", of: ({ trial }) => trial.problem },
  ],
  note: (list) => [backupsNote(list), kitNote(list)].filter((note) => note !== null).join("\n") || null,
  moreTables: [
    table(
      ({ clusters }: BackupList) => clusters,
      [
        { title: "Id", of: ({ id }) => id },
        { title: "Age", of: ({ madeAt }) => ageText(madeAt) },
        { title: "Trial", of: ({ trial }) => trial.state },
        { title: "Cluster", of: ({ cluster }) => cluster },
        { title: "Copies", of: ({ holders }) => holders.length },
        { title: "Problem", of: ({ trial }) => trial.problem },
      ],
    ),
    table(
      ({ targets }: BackupList) => targets,
      [
        { title: "Target", of: ({ place }) => place },
        { title: "Node", of: ({ nodeName }) => nodeName },
        {
          title: "Standby",
          isOptional: true,
          of: ({ standbyNames }) => standbyNames.join(", ") || undefined,
        },
        {
          title: "Copies",
          of: ({ copies, problem }) => (problem === null ? copies : `${copies} when last seen`),
        },
        {
          title: "Pending",
          isOptional: true,
          of: ({ pending }) => pending && `${pending.change}, for ${ageText(pending.since)}`,
        },
        { title: "Id", isWide: true, of: ({ id }) => id },
        { title: "Problem", of: ({ problem }) => problem },
      ],
    ),
    table(
      ({ lostNodes }: BackupList) => lostNodes,
      [
        { title: "Lost node", of: ({ name }) => name },
        { title: "Model", of: ({ model }) => model },
        { title: "Devices", of: ({ devices }) => devices },
        { title: "Reservations", of: ({ reservations }) => reservations },
      ],
    ),
  ],
});

function kitNote({ kitStatus }: BackupList): string | null {
  const task = kitStatus.task;
  if (task === null) return null;
  return `${kitAdvice[task]} Run: pictl backups ${task === "create" || task === "replace" ? "create-kit" : "confirm-kit"}`;
}

function backupsNote({ problem, targets }: BackupList): string | null {
  const failing = targets.filter((target) => target.problem !== null).length;
  const notes = [problem, failing > 1 ? `(${failing} targets have a problem: see above)` : null];
  return notes.filter((note) => note !== null).join(" ") || null;
}
