import { type Finding, finding, type Problem, type ProblemSource } from "@pi-controller/feature/problems";
import { HOUR_MS } from "@pi-controller/schema";
import type { Listed } from "../directory.ts";
import { isOverdue, overdueText } from "../maintenance-rules.ts";
import { ABOUT_BACKUPS, TARGETS_MANUAL } from "./about-backups.ts";
import type { ProblemComponents } from "./failures.ts";

/** Time for a mesh that was switched off to catch up, and for a new owner to add a target. */
const ALERT = { topic: "backups", graceMs: HOUR_MS } as const;

/** Only the two problems that no event announces are polled. The others are found, and their code loaded, on request. */
export function backupProblemSource(
  components: ProblemComponents,
): Required<Pick<ProblemSource, "current" | "onRequest">> {
  return {
    current() {
      const [newest] = components.directory.all();
      if (newest === undefined) return missingFirstBackup(components);
      return [...ageFindings(components, newest), sameDiskFinding(components)];
    },
    onRequest: async () => (await import("./failures.ts")).backupFailures(components),
  };
}

function overdue(text: string): Problem {
  return {
    ...ABOUT_BACKUPS,
    key: "backup overdue",
    title: "The backup of the mesh is overdue",
    text,
    remedy: "Make one on the Backups page, or with pictl backups create, to see what prevents it.",
    causes: ["backup creation"],
    alert: ALERT,
  };
}

function missingFirstBackup({ kit, now, schedule }: ProblemComponents): Problem[] {
  const { record } = kit.state();
  const isLate = record !== undefined && isOverdue(record.createdAt, schedule.current(), now());
  return isLate ? [overdue("The mesh has no backup.")] : [];
}

function ageFindings({ now, schedule }: ProblemComponents, newest: Listed): Finding[] {
  const current = schedule.current();
  if (current.everyHours === null) return [];
  const text = overdueText(newest, current, now());
  return [finding(text !== null, overdue(`${text}.`), "The mesh is being backed up again")];
}

function sameDiskFinding({ kit, nodes, targets }: ProblemComponents): Finding {
  const problem: Problem = {
    ...ABOUT_BACKUPS,
    key: "backup disk",
    title: `All backups are on the disk of ${nodes.nameOf(nodes.self)}`,
    text: "If its SD card fails, the mesh and its backups are lost together.",
    remedy: "Add a backup target, such as a USB drive or a NAS, or add a second node.",
    manual: TARGETS_MANUAL,
    alert: ALERT,
  };
  const isBad = nodes.all().length === 1 && !targets.hasExternal(kit.state().record !== undefined);
  return finding(isBad, problem, "Backups are no longer kept on only one disk");
}
