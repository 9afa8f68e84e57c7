import {
  ageText,
  type BackgroundWork,
  command,
  type FeatureCli,
  SAMPLE_ULID,
  unconfirmedHostKey,
  workFailed,
} from "@pi-controller/cli-kit";
import type * as z from "zod";
import {
  addBackupTarget,
  backupSchedule,
  confirmKit,
  createBackup,
  createKit,
  downloadBackup,
  downloadClusterBackup,
  listBackups,
  listOldCards,
  type PartRestoreResult,
  restoreBackupPart,
  restoreOldCard,
  scheduleBackups,
  uploadClusterBackup,
} from "../contract/index.ts";
import { backupList } from "./backup-list.ts";
import { catalogs } from "./catalogs.ts";
import { confirmPrintedKit, createPendingKit, KIT_TIMEOUT_MS } from "./confirm-kit.ts";
import { rekeyingCommands } from "./rekeying.ts";
import { removalCommands } from "./removals.ts";
import { restoreCommands } from "./restore.ts";

export { confirmPrintedKit, createPendingKit } from "./confirm-kit.ts";
export {
  REKEYING_TIMEOUT_MS,
  rekeyPlanText,
  rekeyProblems,
  rekeyResultText,
  rekeyStatusText,
} from "./rekeying.ts";
export { CONTINUE_TIMEOUT_MS, followRestore, restoreText } from "./restore.ts";

/** To make or read the largest backup on a slow card. */
const BACKUP_TIMEOUT_MS = 120_000;

const trialRestore: BackgroundWork<z.infer<typeof createBackup.output>> = {
  what: "the trial restore",
  async poll(client, started) {
    if (started.trial.state !== "running") return { output: started };
    const backup = (await client.call(listBackups, {})).items.find(({ id }) => id === started.id);
    if (backup === undefined) throw workFailed("The backup was deleted before its trial restore finished");
    return backup.trial.state === "running" ? undefined : { output: backup };
  },
};

export const cli: FeatureCli = {
  nouns: { keys: "security keys", "old-cards": "nodes old-cards" },
  hidden: ["security keys plan", "security keys start"],
  catalogs,
  references: {
    "backups id": "backup",
    "backups lost-node": "lost node",
    "backups.download-cluster id": "cluster backup",
    "backups.keep-target id": "backup target",
    "backups.remove-target id": "backup target",
    "backups.target-history id": "backup target",
    "backups.undo-target id": "backup target",
  },
  commands: [
    backupList,
    ...rekeyingCommands,
    command(createBackup, { timeoutMs: BACKUP_TIMEOUT_MS, waitFor: trialRestore, problems: trialProblems }),
    command(createKit, {
      example: "> kit.txt",
      call: createPendingKit,
      followUp: (client, { input: { password }, output: text }, environment) =>
        confirmPrintedKit(client, { password, text }, environment),
    }),
    command(confirmKit, { timeoutMs: KIT_TIMEOUT_MS, text: async () => "The kit is confirmed\n" }),
    command(scheduleBackups, { name: "backups set-schedule", example: "24h 14" }),
    command(backupSchedule.procedures.history, { name: "backups schedule-history" }),
    command(backupSchedule.procedures.undo, { name: "backups undo-schedule" }),
    command(downloadBackup, { example: `${SAMPLE_ULID} > home.age` }),
    command(downloadClusterBackup, { example: `${SAMPLE_ULID} > lab.age` }),
    command(uploadClusterBackup, { example: "lab lab.age", problems: trialProblems }),
    ...restoreCommands,
    command(restoreBackupPart, {
      timeoutMs: BACKUP_TIMEOUT_MS,
      example: `${SAMPLE_ULID} settings --dry-run`,
      problems: impossibleChanges,
    }),
    command(listOldCards, {
      rows: ({ items }) => items,
      columns: [
        { title: "Node", of: ({ nodeName }) => nodeName },
        { title: "Age", of: ({ foundAt }) => ageText(foundAt) },
      ],
    }),
    command(restoreOldCard, {
      example: "kitchen --dry-run",
      rows: ({ changes }) => changes,
      columns: [
        { title: "Part", of: ({ part }) => part },
        { title: "Name", of: ({ name }) => name },
        { title: "Change", of: ({ change }) => change },
        { title: "State", of: ({ state }) => state },
      ],
      problems: impossibleChanges,
    }),
    command(addBackupTarget, {
      name: "backups create-target",
      example: "kitchen folder /media/usb",
      problems: ({ hostKey, target }, format) => (target === null ? unconfirmedHostKey(hostKey, format) : []),
    }),
    ...removalCommands,
  ],
};

function impossibleChanges({ changes }: Pick<PartRestoreResult, "changes">): readonly string[] {
  return changes.flatMap(({ name, problem, state }) =>
    state === "impossible" ? [`${name}: ${problem}`] : [],
  );
}

function trialProblems({ trial }: Pick<z.infer<typeof createBackup.output>, "trial">): readonly string[] {
  return trial.state === "failed"
    ? [`The backup is stored, but its trial restore failed: ${trial.problem}`]
    : [];
}
