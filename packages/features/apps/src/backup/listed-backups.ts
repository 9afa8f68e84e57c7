import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { AppsComponents } from "../components.ts";
import type { appBackupSchema } from "../contract/index.ts";
import { type RepositoryReport, repositoriesCollection } from "../records.ts";

export type KeptRepository = RepositoryReport & { readonly keeper: NodeId };
export type ListedBackup = z.infer<typeof appBackupSchema>;

/** The repositories of an app that the members report, whether or not those are alive. */
export function repositoriesOf(
  { documents, nodes }: Pick<AppsComponents, "documents" | "nodes">,
  name: string,
): KeptRepository[] {
  return nodes.all().flatMap((keeper) =>
    documents
      .node(keeper)
      .collection(repositoriesCollection)
      .all()
      .filter(({ app }) => app === name)
      .map((report) => ({ ...report, keeper })),
  );
}

/** Newest first. */
export function backupsIn(repositories: readonly RepositoryReport[]): ListedBackup[] {
  return repositories
    .flatMap(({ backups, id }) => backups.map((backup) => ({ ...backup, repository: id })))
    .toSorted((one, other) => Date.parse(other.at) - Date.parse(one.at));
}

/** The backup to use instead of the newest one, if that lacks data that has vanished. */
export function lastGoodOf(
  newest: ListedBackup | undefined,
  all: readonly ListedBackup[],
): ListedBackup | undefined {
  return all.find(({ id }) => id === newest?.lastGood) ?? newest;
}
