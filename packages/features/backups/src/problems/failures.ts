// The problems of backups that send no alert: an event has announced them, or an admin is already at work on them.
import type { Documents } from "@pi-controller/document";
import { nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { stillToDo } from "@pi-controller/feature/recovery";
import { asSentence } from "@pi-controller/feature/sentence";
import type { ClusterDirectory } from "../clusters/cluster-directory.ts";
import { ADMINS, type KitTask } from "../contract/index.ts";
import { kitAdvice } from "../contract/kit-advice.ts";
import { failedClusters, failedTrialText, untestedText } from "../maintenance-rules.ts";
import type { BackupModules } from "../modules.ts";
import type { BackupNodes } from "../ports.ts";
import { MESH, restorationCollection, unfinishedRestore } from "../records.ts";
import { ABOUT_BACKUPS, TARGETS_MANUAL } from "./about-backups.ts";

export interface ProblemComponents {
  readonly approvals: Pick<BackupModules["approvals"], "listings" | "unusedStandbysOf">;
  readonly clusters: { readonly clusterDirectory: Pick<ClusterDirectory, "all"> };
  readonly directory: Pick<BackupModules["directory"], "all">;
  readonly documents: Pick<Documents, "mesh">;
  readonly finisher: Pick<BackupModules["finisher"], "failure">;
  readonly kit: Pick<BackupModules["kit"], "state" | "status">;
  readonly lostNodes: Pick<BackupModules["lostNodes"], "all">;
  readonly maintenance: Pick<BackupModules["maintenance"], "copyFailure" | "failure">;
  readonly nodes: Pick<BackupNodes, "all" | "nameOf" | "self">;
  readonly now: () => number;
  readonly schedule: Pick<BackupModules["schedule"], "current">;
  readonly targets: Pick<BackupModules["targets"], "all" | "atHome" | "hasExternal" | "removalProblem">;
}

/** A problem without its defaults. */
type Wording = Partial<Problem> & Pick<Problem, "key" | "remedy" | "title">;

const TRIAL_MANUAL = "guides/backups#how-a-backup-is-tested";
const KIT_TITLES: Readonly<Record<KitTask, string>> = {
  create: "No emergency kit",
  confirm: "The emergency kit is not confirmed",
  replace: "The emergency kit is outdated",
  check: "Check your emergency kit",
};

export function backupFailures(components: ProblemComponents): Problem[] {
  const checks = [
    kitTask,
    failedCreation,
    missingCopies,
    failedTrials,
    failedClusterBackups,
    failingTargets,
    keptVersions,
    serversWithoutKit,
    unapprovedTargets,
    unapprovedStandbys,
    stuckRestore,
    remainingSteps,
    tasksAfterRestore,
  ];
  return checks
    .flatMap((check) => [...check(components)])
    .map((wording) => ({ ...ABOUT_BACKUPS, ...wording }));
}

function* kitTask({ kit }: ProblemComponents): Iterable<Wording> {
  const { task } = kit.status();
  if (task === null) return;
  yield {
    key: "backup kit",
    title: KIT_TITLES[task],
    remedy: kitAdvice[task],
    manual: "guides/recovery#the-emergency-kit",
  };
}

function* failedCreation({ maintenance, nodes }: ProblemComponents): Iterable<Wording> {
  if (maintenance.failure === undefined) return;
  yield {
    key: "backup creation",
    title: `${nodes.nameOf(nodes.self)} could not make the scheduled backup`,
    text: asSentence(maintenance.failure),
    remedy: "Fix the cause. The node tries again every minute.",
    causes: ["storage", "disk"],
    isMeshWide: false,
  };
}

function* missingCopies({ maintenance, nodes }: ProblemComponents): Iterable<Wording> {
  if (maintenance.copyFailure === undefined) return;
  yield {
    key: "backup copies",
    title: `${nodes.nameOf(nodes.self)} has no room for its copies of the backups`,
    text: asSentence(maintenance.copyFailure),
    remedy: "Free some space on its disk, or keep fewer backups. The node tries again every minute.",
    causes: ["storage", "disk"],
    isMeshWide: false,
  };
}

function* failedTrials({ directory }: ProblemComponents): Iterable<Wording> {
  const backups = directory.all();
  const failure = failedTrialText(backups);
  const text = failure ?? untestedText(backups);
  if (text === null) return;
  yield {
    key: "backup trial",
    title: failure === null ? "The backups are untested" : "The last backup may not be restorable",
    text: asSentence(text),
    remedy: "Make a new backup, on another node if you have one.",
    manual: TRIAL_MANUAL,
  };
}

function* failedClusterBackups({ clusters, directory }: ProblemComponents): Iterable<Wording> {
  for (const { cluster, trial } of failedClusters(directory.all(), clusters.clusterDirectory.all()))
    yield {
      key: `backup cluster ${cluster}`,
      title: `Cluster ${cluster} could not be backed up`,
      text: asSentence(trial.problem ?? ""),
      remedy: "Check that the cluster is healthy, and make a new backup.",
    };
}

function* failingTargets({ targets }: ProblemComponents): Iterable<Wording> {
  for (const { id, node, nodeName, place, problem } of targets.all()) {
    if (problem === null) continue;
    yield {
      key: `backup target ${id}`,
      title: `${nodeName} cannot copy backups to ${place}`,
      text: asSentence(problem),
      remedy: "Copying resumes once the target works. Remove it if you no longer use it.",
      manual: TARGETS_MANUAL,
      causes: [nodeProblemKey(node)],
    };
  }
  const removal = targets.removalProblem();
  if (removal === null) return;
  yield {
    key: "backup target removed",
    title: "A backup target was lost with its node",
    remedy: asSentence(removal),
    manual: TARGETS_MANUAL,
    // Only the nodes that have not restarted since the removal remember it.
    isMeshWide: false,
  };
}

function* keptVersions({ targets }: ProblemComponents): Iterable<Wording> {
  for (const { id, place, versionsKept } of targets.atHome()) {
    if (versionsKept === undefined) continue;
    yield {
      key: `backup target versions ${id}`,
      severity: "info",
      title: `${place} still stores deleted backups as old versions`,
      text: asSentence(versionsKept),
      remedy:
        "Let its key list and delete versions, or have a lifecycle rule remove them. Then add the target again.",
      manual: "guides/backups#s3",
    };
  }
}

function* serversWithoutKit({ kit, targets }: ProblemComponents): Iterable<Wording> {
  if (kit.state().record !== undefined) return;
  for (const { id, place } of targets.all().filter(({ kind }) => kind !== "folder"))
    yield {
      key: `backup target kit ${id}`,
      title: `The mesh's backups are not copied to ${place}`,
      text: "Without an emergency kit, whoever can read that server could guess the admins' passwords from them.",
      remedy: "Create an emergency kit, on the Backups page or with pictl backups create-kit.",
      manual: TARGETS_MANUAL,
    };
}

function* unapprovedStandbys({ approvals, nodes, targets }: ProblemComponents): Iterable<Wording> {
  for (const { id, node, nodeName, place } of targets.all()) {
    const names = approvals.unusedStandbysOf({ id, node }).map((each) => nodes.nameOf(each));
    if (names.length === 0) continue;
    yield {
      key: `backup target standbys ${id}`,
      title: `Apps and volumes reach the backup target ${place} only through ${nodeName}`,
      text: `No user has approved ${names.join(" or ")} to take over. A standby can read their backups.`,
      remedy: `Add the target again on ${nodeName}, on the Backups page or with pictl backups create-target. Its copies stay.`,
      manual: TARGETS_MANUAL,
    };
  }
}

function* unapprovedTargets({ approvals, nodes, targets }: ProblemComponents): Iterable<Wording> {
  const listings = approvals.listings();
  for (const { id, kind, nodeName, place } of targets.all()) {
    if (listings.some((each) => each.id === id && each.isApproved)) continue;
    // A node's own apps use its folders without a signature.
    if (kind === "folder" && nodes.all().length === 1) continue;
    yield {
      key: `backup target unsigned ${id}`,
      title: `Apps and volumes do not use the backup target ${place} by default`,
      text: `No user has signed it for ${nodeName}, which could read their backups. It still gets the mesh's own backups.`,
      remedy: `If it is yours, add it again on ${nodeName}, on the Backups page or with pictl backups create-target. Its copies stay. Otherwise remove it.`,
      manual: TARGETS_MANUAL,
    };
  }
}

function* stuckRestore({ finisher, nodes }: ProblemComponents): Iterable<Wording> {
  if (finisher.failure === undefined) return;
  yield {
    key: "backup restore",
    title: `${nodes.nameOf(nodes.self)} cannot finish its restore`,
    text: asSentence(finisher.failure),
    remedy: "Fix the cause. The node keeps trying.",
    causes: ["storage"],
    isMeshWide: false,
  };
}

function* remainingSteps({ directory, documents }: ProblemComponents): Iterable<Wording> {
  const restore = unfinishedRestore(documents.mesh);
  if (restore === undefined) return;
  const source = directory.all().find(({ sha256 }) => sha256 === restore.source.sha256);
  const key = source?.recipient === ADMINS ? "" : " and, after a restart or an hour, the kit's key";
  yield {
    key: "backup restore steps",
    title: "The restore is not finished",
    text: stillToDo(restore.remaining),
    remedy:
      "The Backups page says what each step needs, and so does pictl backups restore-status. Then choose Continue there, or run " +
      `pictl backups continue-restore. That takes your password${key}. Dismiss gives up the rest.`,
    manual: "guides/backups#restore-a-mesh",
  };
}

function* tasksAfterRestore({ documents, lostNodes }: ProblemComponents): Iterable<Wording> {
  const { rekeyingNode, skippedParts } = documents.mesh.collection(restorationCollection).get(MESH) ?? {};
  const lost = lostNodes.all().map(({ name }) => name);
  if (rekeyingNode !== undefined)
    yield {
      key: "backup rekeying",
      title: "Finish replacing the keys",
      remedy: `${rekeyingNode} lists the rules and jobs to restore, and the secrets to change.`,
      page: "backups/replace-keys",
      manual: "guides/replace-keys#finish",
    };
  if (lost.length > 0)
    yield {
      key: "backup lost nodes",
      title: `${lost.length} ${lost.length === 1 ? "node" : "nodes"} to replace`,
      text: `The mesh was restored, or its keys were replaced. It still lacks ${lost.join(", ")}.`,
      remedy: "Choose the machine that takes over from each node.",
      manual: "recipes/replace-a-card",
    };
  if (skippedParts !== undefined)
    yield {
      key: "backup skipped parts",
      title: "Parts of the backup were not restored",
      text: `The version that restored it could not read ${skippedParts.join(", ")}.`,
      remedy: "Upgrade, restore those parts from the backup, and then dismiss this problem.",
      manual: "guides/backups#restore-one-thing",
    };
}
