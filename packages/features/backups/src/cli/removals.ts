import { type CommandEntry, command, SAMPLE_ULID } from "@pi-controller/cli-kit";
import { uncheckedPending } from "@pi-controller/schema/save-pending";
import {
  backupTargets,
  keepBackupTarget,
  listBackups,
  removeBackupTarget,
  type TargetView,
} from "../contract/index.ts";

export const removalCommands: readonly CommandEntry[] = [
  command([removeBackupTarget, keepBackupTarget], {
    complete: (values, words) => (words.length === 1 ? values.names("backup target", words[0]) : undefined),
  }),
  command(backupTargets.procedures.history, { name: "backups target-history", example: SAMPLE_ULID }),
  command(backupTargets.procedures.undo, { name: "backups undo-target", example: SAMPLE_ULID }),
  command(removeBackupTarget, {
    name: "backups delete-target",
    negatedFlags: { "allow-pending": "Fail if its node is down, instead of leaving the removal pending" },
    call: (client, input) =>
      client.call(removeBackupTarget, { ...input, allowPending: input.allowPending ?? true }),
    pending: (client, { input }) =>
      client
        .call(listBackups, {})
        .then(
          ({ targets }) =>
            targets.filter(({ id }) => id === (input as { readonly id: string }).id).flatMap(pendingLines),
          uncheckedPending,
        ),
  }),
];

function pendingLines({ id, nodeName, pending }: TargetView): string[] {
  const undo = `pictl backups keep-target ${nodeName} ${id}`;
  return pending ? [`The removal is pending until ${nodeName} is back. To undo it: ${undo}`] : [];
}
