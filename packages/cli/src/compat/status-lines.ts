import { ageText } from "@pi-controller/cli-kit";
import type { Status } from "../built-in/read-status.ts";

/** The lines of `pictl status` that stand in for the list of problems, which nodes up to 0.3.0 lack. @returns texts by label */
export function linesWithoutList(status: Status): Record<string, string | undefined> {
  const { alarms, debianUpdates, jobs, lapsedSignatures, nodesToCertify, trips, unknownBlocks } = status;
  return {
    "Job problems": jobs
      ?.flatMap(({ name, reason }) => (reason === null ? [] : `${name}: ${reason}`))
      .join("; "),
    Alarms: alarms?.map(({ since, title }) => `${title} (raised ${ageText(since)})`).join("; "),
    Trips: trips
      ?.map(
        ({ device, since, text }) =>
          `${device} ${text} (${ageText(since)}, needs pictl devices reset ${device})`,
      )
      .join("; "),
    "Unchecked blocks": unknownBlocks?.map(({ device, text }) => `${device} is ${text}`).join("; "),
    Signatures: lapsedSignatures
      ? `${lapsedSignatures} lapsed; see pictl security signatures list --lapsed`
      : undefined,
    Certificates: nodesToCertify?.length
      ? `needed for ${nodesToCertify.join(", ")}; run pictl security certificates certify`
      : undefined,
    Debian: debianUpdates?.join("; "),
  };
}
