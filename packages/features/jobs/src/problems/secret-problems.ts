import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { errorMessage } from "@pi-controller/runtime";
import type { DepositStore } from "../secrets/deposit-store.ts";
import type { StandingSecrets } from "../secrets/resharing.ts";
import { ABOUT_JOBS } from "./about-jobs.ts";

/** Reads this node's file of each job, so that the owner learns of a bad one before a run needs it. */
export async function secretProblems(
  deposits: Pick<DepositStore, "get">,
  jobs: readonly StandingSecrets[],
  nodeName: string,
): Promise<Problem[]> {
  const problems: Problem[] = [];
  for (const { binding, jobId } of jobs) {
    try {
      await deposits.get(binding.digest);
    } catch (error) {
      problems.push({
        ...ABOUT_JOBS,
        key: `job secrets ${jobId}`,
        title: `${nodeName} cannot read the secrets of the job ${jobId}`,
        text: asSentence(errorMessage(error)),
        remedy:
          "Submit the job again with its secrets. Check the node's disk, and the permissions of jobs/secrets in its data directory.",
        page: `jobs/${jobId}`,
        manual: "guides/jobs#secrets",
      });
    }
  }
  return problems;
}
