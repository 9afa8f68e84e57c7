// Events already send the alerts about single jobs, so only failures of the scheduler and its database send one from here.
import { isDamage } from "@pi-controller/database";
import type { Problem, ProblemSource } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { formatDiskBytes, type MeshEvent } from "@pi-controller/schema";
import type { SchedulerContext } from "../ports.ts";
import type { SchedulerLoader } from "../scheduler-loader.ts";
import { ABOUT_JOBS } from "./about-jobs.ts";

/** It never loads the scheduler, which is running wherever there are schedules or services. */
export function jobProblemSource(
  { nodes }: Pick<SchedulerContext, "nodes">,
  loader: Pick<SchedulerLoader, "checkDamagedCopy" | "damagedCopy" | "failure" | "loaded">,
): ProblemSource {
  const nodeName = (): string => nodes.nameOf(nodes.self);
  return {
    current: () => [
      ...(loader.failure === undefined ? [] : [failedScheduler(nodeName(), loader.failure)]),
      ...(loader.damagedCopy === undefined ? [] : [lostHistory(nodeName(), loader.damagedCopy)]),
    ],
    async onRequest() {
      const { damagedCopy, loaded } = loader;
      if (damagedCopy !== undefined) await loader.checkDamagedCopy();
      if (loaded === undefined) return [];
      try {
        return loaded.problems();
      } catch (error) {
        if (!isDamage(error)) throw error;
        return [failedScheduler(nodeName(), "Its job database is damaged")];
      }
    },
    incidentOf(event) {
      if (event.type === "jobs.job.expired") return expiredJob(event);
      return event.type === "jobs.directory.growing" ? growingDirectory(event, nodeName()) : undefined;
    },
  };
}

function failedScheduler(nodeName: string, failure: string): Problem {
  return {
    ...ABOUT_JOBS,
    key: "scheduler",
    title: `${nodeName} cannot run jobs`,
    text: asSentence(failure),
    remedy: "Check its disk, and restart the node.",
    causes: ["storage"],
    alert: { topic: "jobs" },
  };
}

function lostHistory(nodeName: string, copy: string): Problem {
  return {
    ...ABOUT_JOBS,
    // The name has the time, so new damage is reported although earlier damage was dismissed.
    key: `damaged jobs/${copy}`,
    title: `The job database on ${nodeName} was damaged`,
    text: "It was set aside: the node's runs were killed, and their history is lost. Schedules and services carry on.",
    remedy: `Run unfinished one-off jobs again. Then dismiss this, or delete jobs/${copy} from the data directory. Replace the card if it happens again.`,
    manual: "guides/disks#files-that-are-set-aside",
    alert: { topic: "disks" },
  };
}

function expiredJob({ data }: MeshEvent): Problem {
  const name = String(data["name"]);
  return {
    ...ABOUT_JOBS,
    key: `job expired ${name}`,
    title: `The job ${name} never ran`,
    text: asSentence(`It expired while waiting for a node (${String(data["reason"])})`),
    remedy: "Run it again if you still need it.",
    page: `jobs/${String(data["job"])}`,
  };
}

function growingDirectory({ data }: MeshEvent, nodeName: string): Problem {
  const name = String(data["name"]);
  return {
    ...ABOUT_JOBS,
    key: `job directory ${name}`,
    title: `The job ${name} is filling the disk on ${nodeName}`,
    text: `Its directory has grown to ${formatDiskBytes(Number(data["bytes"]))}.`,
    remedy: "Delete the files that it no longer needs. Its runs are stopped before the disk is full.",
    manual: "guides/jobs#keep-files-between-runs",
    causes: ["disk"],
  };
}
