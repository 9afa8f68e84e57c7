import type { MeshContext } from "@pi-controller/feature";
import { repositoriesCollection } from "../records.ts";
import type { StoredBackup } from "./port.ts";

/** A data set's backups as all keepers report them, newest first. */
export function storedBackups(
  { documents, nodes }: Pick<MeshContext, "documents" | "nodes">,
  name: string,
): readonly StoredBackup[] {
  return nodes
    .all()
    .flatMap((keeper) =>
      documents
        .node(keeper)
        .collection(repositoriesCollection)
        .all()
        .filter(({ app }) => app === name)
        .flatMap(({ backups, id, target, writer }) =>
          backups.map((backup) => ({ ...backup, repository: id, keeper, target, writer })),
        ),
    )
    .toSorted((one, other) => Date.parse(other.at) - Date.parse(one.at));
}
