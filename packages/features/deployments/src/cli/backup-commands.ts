import { ageText, command } from "@pi-controller/cli-kit";
import {
  type DataBackups,
  findDataBackups,
  listDataBackups,
  restoreData,
  setDataBackupPolicy,
} from "../contract/index.ts";

function noteOf({ dataSets, policy }: DataBackups): string {
  if (dataSets.length === 0) return "The app has neither volumes nor objects.";
  const schedule = policy.enabled
    ? `A backup is made every ${policy.everyHours} h, and ${policy.keep} are kept.`
    : "Backups are turned off.";
  const failures = dataSets.flatMap(({ data, problem }) =>
    problem === null ? [] : [`The last backup of the ${data} failed: ${problem}`],
  );
  return [schedule, ...failures].join(" ");
}

export const backupCommands = [
  command([listDataBackups, findDataBackups], {
    rows: ({ items }) => items,
    columns: [
      { title: "Id", of: ({ id }) => id },
      { title: "Data", of: ({ data }) => data },
      { title: "Age", of: ({ at }) => ageText(at) },
      { title: "Size", of: ({ bytes }) => `${Math.ceil(bytes / 1e6)} MB` },
      { title: "Tested", of: ({ testedAt }) => (testedAt === null ? "no" : "yes") },
      { title: "Revision", isWide: true, of: ({ revision }) => String(revision) },
      { title: "Keeper", isWide: true, of: ({ keeper }) => keeper },
      { title: "Target", isOptional: true, of: ({ target }) => target ?? "" },
    ],
    note: noteOf,
  }),
  command(findDataBackups, { example: "hello kitchen --kit-key", positional: ["key"] }),
  command(restoreData, { name: "apps restore", example: "kuma", positional: ["node"] }),
  command(setDataBackupPolicy, { example: "kuma --every 6h --keep 28" }),
];
