import { basename } from "node:path/posix";
import type { OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import type { DownloadContext, FileToDownload } from "@pi-controller/procedures/download";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { AppsComponents } from "../components.ts";
import type { BackupListing, browseAppBackup, restoreAppFile } from "../contract/index.ts";
import { liveNodesOf, requireAlive, requireIdle, startOperation, step } from "../deploy/app-operations.ts";
import { browseHere, lendRepository, offerBackupFile } from "../node-procedures.ts";
import { responseTo } from "../root/transfer.ts";
import { reach, requestTo } from "../transfer/client.ts";
import { offerSchema } from "../transfer/transfers.ts";
import { repositoriesOf } from "./listed-backups.ts";

type FileRequest = z.infer<typeof restoreAppFile.input>;
type BackupChoice = Omit<FileRequest, "path">;

interface Source {
  readonly keeper: NodeId;
  readonly repository: string;
  readonly snapshot: string;
  /** The node that made the backup. */
  readonly owner: NodeId;
}

/** Takes requests for single files in backups. Keepers need not have restic, so one of the app's nodes reads them. */
export class FileRequests {
  readonly #components: AppsComponents;

  constructor(components: AppsComponents) {
    this.#components = components;
  }

  async browse(
    { offset, path, ...choice }: z.infer<typeof browseAppBackup.input>,
    call: CallContext,
  ): Promise<BackupListing> {
    return this.#components.calls.call(
      browseHere,
      { ...(await this.#borrow(choice, call)), path, offset },
      call,
    );
  }

  async download({ path, ...choice }: FileRequest, call: DownloadContext): Promise<FileToDownload> {
    const { calls, nodes } = this.#components;
    const { signal } = call;
    const { items } = await this.browse({ ...choice, path, offset: 0 }, call);
    const file = items.find((each) => each.path === path);
    if (file !== undefined && file.kind !== "file")
      throw fieldError("Invalid download", "path", "must be a regular file or a folder");
    const lent = await this.#borrow(choice, call);
    const { offer } = await calls.call(offerBackupFile, { ...lent, path }, call);
    const request = requestTo(await reach(offerSchema.parse(offer), signal), { method: "GET", signal });
    // A later error also ends the content.
    const content = await responseTo(request.on("error", () => undefined).end()).catch(() => {
      throw new MeshError(
        "UNAVAILABLE",
        `${nodes.nameOf(lent.node)} could not read ${path} from the backup. Its log says why`,
      );
    });
    const fileName = basename(path).replaceAll(/[^\w .()-]/g, "_") + (file === undefined ? ".tar" : "");
    return { fileName, bytes: file?.bytes ?? undefined, content };
  }

  async restore({ path, ...choice }: FileRequest, call: CallContext): Promise<OperationView> {
    const { name } = choice;
    const record = this.#components.registry.requireWithGuests(name);
    requireIdle(this.#components, name);
    const { owner, ...source } = this.#find(choice);
    // Each instance has data of its own.
    const [node] = liveNodesOf(
      this.#components,
      record,
      choice.node ?? (record.instances.length > 1 ? owner : undefined),
    );
    const stages = [
      [step(node, "apps.restore-file", { name, path, ...source }, "Fetch the files, and put them back")],
    ];
    return startOperation(
      this.#components,
      { kind: "apps.restore-file", name, title: `Restore files of app ${name}`, stages },
      call,
    );
  }

  async #borrow(
    choice: BackupChoice,
    call: CallContext,
  ): Promise<Omit<z.infer<typeof offerBackupFile.input>, "path">> {
    const { calls, nodes, registry } = this.#components;
    const { name } = choice;
    const { keeper, owner, repository, snapshot } = this.#find(choice);
    const candidates = [...(registry.get(name)?.instances ?? []).map((each) => each.node), owner];
    const node = choice.node ?? candidates.find((each) => nodes.isAlive(each)) ?? keeper;
    requireAlive(this.#components, node);
    const { loan } = await calls.call(lendRepository, { node: keeper, name, repository }, call);
    return { node, name, keeper, loan, snapshot };
  }

  #find({ backup, name }: BackupChoice): Source {
    const { nodes } = this.#components;
    const sources = repositoriesOf(this.#components, name).flatMap(({ backups, id: repository, keeper }) =>
      backups
        .filter(({ id }) => id.startsWith(backup))
        .map(({ id, node }) => ({ keeper, repository, snapshot: id, owner: node })),
    );
    const source = sources.find(({ keeper }) => nodes.isAlive(keeper));
    if (source !== undefined) return source;
    if (sources[0] === undefined) throw new MeshError("NOT_FOUND", `App ${name} has no backup ${backup}`);
    throw new MeshError(
      "FAILED_PRECONDITION",
      `${nodes.nameOf(sources[0].keeper)}, which keeps that backup, is down`,
      { reason: "NODE_DOWN" },
    );
  }
}
