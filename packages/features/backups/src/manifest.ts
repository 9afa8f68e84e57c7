import { adminOnly, defineManifest, eventText, meshEvent } from "@pi-controller/schema";
import * as z from "zod";

const { good, info, bad } = eventText;

const sealed = { whenFull: "refuse", isSealed: true } as const;

export const manifest = defineManifest({
  name: "backups",
  resources: { backups: adminOnly },
  events: {
    "backup.made": meshEvent({ backup: z.string() }, () => info("backed up the mesh")),
    /** A trial restore into a throwaway peer succeeded. */
    "backup.proved": meshEvent({ backup: z.string() }, () =>
      good("verified the backup with a trial restore"),
    ),
    "backup.failed": meshEvent(
      { backup: z.string(), problem: z.string(), cluster: z.string().optional() },
      ({ problem }) => bad(`failed the backup’s trial restore: ${problem}`),
    ),
    /** Like the next event, emitted only for the first of several failures in a row. */
    "backup.creation.failed": meshEvent({ problem: z.string() }, ({ problem }) =>
      bad(`could not make the scheduled backup: ${problem}`),
    ),
    "backup.copy.failed": meshEvent({ target: z.string(), problem: z.string() }, ({ problem }) =>
      bad(`could not copy backups to a target: ${problem}`),
    ),
    "backup.kit.confirmed": meshEvent({ message: z.string() }, ({ message }) => info(`reports: ${message}`)),
    "backup.kit.reminder": meshEvent({ message: z.string() }, ({ message }) =>
      info(`reminds you: ${message}`),
    ),
    /** An admin's password was reset with the emergency kit. */
    "backup.kit.used": meshEvent({ message: z.string() }, ({ message }) => bad(`reports: ${message}`)),
    /** Emitted in the new mesh, by the node that founded it. */
    "backup.keys.replaced": meshEvent({ by: z.string() }, ({ by }) =>
      info(`replaced all keys of the mesh, as requested by ${by}`),
    ),
  },
  stateFiles: {
    /** The data that remains to be applied from the backup that this node was restored from. */
    restored: {
      name: "restored.json",
      backup: { omitted: "transient" },
      whenFull: "refuse",
      ifLost: "the restore is incomplete, so have this node leave the mesh and restore the backup again",
    },
    /** The decrypted backup that this node was restored from, until the restore's first run has ended. */
    restoreContent: {
      ...sealed,
      name: "restore-content",
      backup: { omitted: "transient" },
      ifLost: "the restore has to be continued with the emergency kit",
    },
    /** Which node this machine was before the mesh's keys were replaced, until it has taken that node's place. */
    move: {
      name: "move.json",
      backup: { omitted: "transient" },
      whenFull: "refuse",
      ifLost: "this machine has to be added to the new mesh by hand, and chosen to replace its former node",
    },
    /** The history of lost nodes, on the node on which 0.4.0 or earlier has restored the mesh. */
    lostHistory: {
      name: "lost-history.json",
      backup: { part: "history" },
      whenFull: "refuse",
      ifLost: "the history of lost nodes has to be restored from the backup again",
    },
    /** What is left to do after this node has replaced the mesh's keys. */
    rekeying: {
      ...sealed,
      name: "key-replacement",
      backup: { omitted: "transient" },
      ifLost: "rules, jobs and settings have to be restored from the backup",
    },
    /** The logins of the SSH and S3 targets that this node copies to or stands by for. */
    targets: {
      ...sealed,
      name: "shared-backup-targets",
      backup: { part: "backup-targets" },
      ifLost: "other nodes hand over the credentials of backup targets again",
    },
    /** The unsigned schedule that this node found at its first start. */
    schedule: {
      ...sealed,
      name: "backup-schedule",
      backup: { part: "backups" },
      ifLost: "the backup schedule is fetched from the mesh again",
    },
    /** The keys of the cluster backups that this node is restoring. */
    clusterKeys: {
      ...sealed,
      name: "cluster-keys",
      backup: { omitted: "transient" },
      ifLost: "a cluster that was being restored has to be restored again",
    },
    /** The hash of the code that proves access to this machine. */
    resetCode: {
      name: "reset-code",
      backup: { omitted: "transient" },
      kind: "input",
      ifLost: "resetting a password needs a new reset code",
    },
    /** The contents of a cluster backup, while it is inspected or handed to K3s. */
    clusterData: { name: "cluster-data", backup: { omitted: "transient" }, kind: "scratch" },
    /** The data directory of the temporary peer that test-restores a backup. */
    trial: { name: "backup-trial", backup: { omitted: "transient" }, kind: "scratch" },
  },
  vaultSubject: "backup targets",
});
