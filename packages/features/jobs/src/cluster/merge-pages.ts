import type * as z from "zod";
import type { Job, listJobs } from "../contract/index.ts";

type Query = z.output<typeof listJobs.input>;
export type JobPage = z.output<typeof listJobs.output>;

/** Adds the jobs of clusters to a page of the mesh's jobs, keeping its filters, order and size. */
export function mergePage(
  page: JobPage,
  inClusters: readonly Job[],
  { cursor, kind, limit, name }: Query,
): JobPage {
  const isWanted = (job: Job) =>
    (kind === undefined || job.kind === kind) &&
    (name === undefined || job.name === name) &&
    (cursor === undefined || (job.kind === "once" && job.id < cursor));
  const all = [...page.items, ...inClusters.filter(isWanted)];
  const standing = all.filter((job) => job.kind !== "once").sort((a, b) => (a.id < b.id ? -1 : 1));
  const oneOff = all.filter((job) => job.kind === "once").sort((a, b) => (a.id < b.id ? 1 : -1));
  const shown = oneOff.slice(0, limit);
  const hasMore = page.nextCursor !== null || oneOff.length > limit;
  return { ...page, items: [...standing, ...shown], nextCursor: hasMore ? (shown.at(-1)?.id ?? null) : null };
}
