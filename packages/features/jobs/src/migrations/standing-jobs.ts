// Up to 0.4.0, a schedule or service was signed like a one-off job, and had a collection of its own.
import type { AnyStore, Formerly } from "@pi-controller/feature/resources";
import { formerSource, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import type { Sql } from "../history/sql.ts";
import { type AcceptedJob, digestOf, isStanding, parseJob, type SignedJob } from "../model/definition.ts";
import type { SchedulerContext } from "../ports.ts";
import { headsOf, standingJobOf } from "../standing/conversion.ts";

const source = formerSource(
  "standing-jobs",
  () => z.object({ text: z.string(), signature: z.string(), lineage: z.unknown().optional() }),
  ({ lineage, ...signed }) => {
    const job = tryParseJob(signed);
    if (job === undefined || !isStanding(job) || job.state === "cancelled") return undefined;
    return {
      name: job.id,
      version: job.revision,
      lineage,
      changedAt: new Date(job.submittedAtMs).toISOString(),
      changedBy: job.submittedBy,
      authorName: job.state === "active" ? job.submittedBy : undefined,
      content: job.state === "deleted" ? null : standingJobOf(job),
      digest: digestOf(signed.text),
      signature: signed.signature,
    };
  },
);

export const formerJobs: Formerly = { sources: withLostEdits(source) };

const zoneFollowers = { name: "zone-followers", schema: z.object({ timeZone: z.string() }) };

/** Whether a schedule followed the mesh's zone was in a record beside it. */
export function hasFollowedZone(
  { documents }: Pick<SchedulerContext, "documents">,
  name: string,
  timeZone: string,
): boolean {
  return documents.mesh.collection(zoneFollowers).get(`job/${name}`)?.timeZone === timeZone;
}

/** The job database was the node's verified copy. Only the scheduler may open it, because it has to notice any damage first. */
export function importStoredJobs(sql: Sql, log: AnyStore["log"]): void {
  const rows = sql.all<{ id: string; lineage: string | null; signature: string; text: string }>(
    "SELECT id, text, signature, lineage FROM jobs WHERE expires_ms IS NULL AND edit IS NULL",
  );
  // A row keeps its form until the job's next edit, but is imported only once.
  const missing = rows.filter(
    ({ id, text }) => !headsOf({ log }, id).some(({ digest }) => digest === digestOf(text)),
  );
  const records = missing.map(({ lineage, signature, text }) => ({
    source: source.collection,
    former: { text, signature, ...(lineage !== null && { lineage: parseJson(lineage) }) },
  }));
  log.receiveTrusted(records.flatMap((record) => log.decode(record) ?? []));
}

function tryParseJob(signed: SignedJob): AcceptedJob | undefined {
  try {
    return parseJob(signed);
  } catch {
    return undefined;
  }
}
