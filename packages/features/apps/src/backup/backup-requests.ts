import type { OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { AppsComponents } from "../components.ts";
import type { appBackupSchema, backUpApp, deleteAppBackups } from "../contract/index.ts";
import { liveNodesOf, startOperation, step } from "../deploy/app-operations.ts";
import { deleteRepository } from "../node-procedures.ts";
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

export class BackupRequests {
  readonly #components: AppsComponents;

  constructor(components: AppsComponents) {
    this.#components = components;
  }

  /** Also for a deleted app. @throws MeshError NOT_FOUND */
  list(name: string): { items: ListedBackup[] } {
    const repositories = repositoriesOf(this.#components, name);
    if (repositories.length === 0) this.#components.registry.require(name);
    return { items: backupsIn(repositories) };
  }

  async backUp(
    { name, node, test }: z.infer<typeof backUpApp.input>,
    call: CallContext,
  ): Promise<OperationView> {
    const record = this.#components.registry.require(name);
    if (record.backup === null)
      throw new MeshError("FAILED_PRECONDITION", `Backups of app ${name} are turned off`);
    const stages = liveNodesOf(this.#components, record, node).map((each) => [
      step(
        each,
        "apps.back-up",
        { name, test },
        test ? "Back up the app, and try to restore it" : "Back up the app",
      ),
    ]);
    const access = { verb: "update", resource: "apps", name } as const;
    return startOperation(
      this.#components,
      { kind: "apps.backup", name, title: `Back up app ${name}`, stages, access },
      call,
    );
  }

  async delete(
    { name, repository }: z.infer<typeof deleteAppBackups.input>,
    call: CallContext,
  ): Promise<null> {
    const node = repositoriesOf(this.#components, name).find(({ id }) => id === repository)?.keeper;
    if (node === undefined) throw new MeshError("NOT_FOUND", `App ${name} has no repository ${repository}`);
    return this.#components.calls.call(deleteRepository, { node, name, repository }, call);
  }
}
