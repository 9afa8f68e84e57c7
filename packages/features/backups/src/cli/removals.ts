import { type CommandEntry, command } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { uncheckedPending } from "@pi-controller/schema/save-pending";
import { keepBackupTarget, listBackups, removeBackupTarget, type TargetView } from "../contract/index.ts";

export const removalCommands: readonly CommandEntry[] = [
  command([removeBackupTarget, keepBackupTarget], {
    complete: (values, words) => (words.length === 1 ? values.names("backup target", words[0]) : undefined),
  }),
  command(removeBackupTarget, {
    name: "backups delete-target",
    negatedFlags: { "allow-pending": "Fail if its node is down, instead of leaving the removal pending" },
    // Release 0.3.0 refuses the field, so it is sent only when needed, and that refusal is not shown.
    call: (client, input) =>
      client.call(removeBackupTarget, input).catch((refusal: unknown) => {
        if (!hasCode(refusal, "UNAVAILABLE") || input.allowPending !== undefined) throw refusal;
        return client.call(removeBackupTarget, { ...input, allowPending: true }).catch((error: unknown) => {
          throw hasCode(error, "INVALID_ARGUMENT") ? refusal : error;
        });
      }),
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

function hasCode(error: unknown, code: MeshError["code"]): boolean {
  return error instanceof MeshError && error.code === code;
}
