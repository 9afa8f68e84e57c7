import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import type { FileStore, StoredFile } from "@pi-controller/files";
import { fetchHostKey } from "@pi-controller/hosts/ssh";
import { type Logger, SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { ListedCluster } from "../clusters/cluster-directory.ts";
import { type TargetView, targetAdditionSchema } from "../contract/target.ts";
import type { Listed } from "../directory.ts";
import type { BackupNodes } from "../ports.ts";
import { type TargetRecord, targetsCollection } from "../records.ts";
import { SealedMap, type Vault } from "../sealed-map.ts";
import { type CopyTarget, openTarget, type TargetSettings } from "./copy-target.ts";
import { sshPlace } from "./ssh-target.ts";

const TRY_OUT = "pi-controller-test";
const FORGOTTEN = "this node has lost its login there: remove the place, and add it again";

export interface TargetsComponents {
  readonly own: WritableDocument;
  readonly documentOf: (node: NodeId) => ReadonlyDocument;
  readonly files: Pick<FileStore, "fetch">;
  readonly nodes: Pick<BackupNodes, "all" | "nameOf">;
  readonly secrets: TargetSecrets;
  readonly newId: () => string;
  readonly now: () => number;
  readonly logger: Logger;
}

/** What targets shall have. */
export interface CopiedBackups {
  readonly backups: readonly Listed[];
  readonly clusters: readonly ListedCluster[];
  /** So many copies stay there in any case: a list that lacks some, as of a node that was revoked, deletes none. */
  readonly keep: number;
  /** Whether somebody wanted it gone. */
  readonly isDeleted: (id: string) => boolean;
}

/** Places outside of the mesh that this node copies backups to. */
export class Targets {
  readonly #components: TargetsComponents;
  readonly #queue = new SerialQueue();

  constructor(components: TargetsComponents) {
    this.#components = components;
  }

  /** Those of all nodes. */
  all(): readonly TargetView[] {
    const { documentOf, nodes } = this.#components;
    return nodes.all().flatMap((node) =>
      documentOf(node)
        .collection(targetsCollection)
        .all()
        .map(({ copies, ...record }) => ({
          ...record,
          node,
          nodeName: nodes.nameOf(node),
          copies: copies.length,
        })),
    );
  }

  /**
   * Adds a target, once something was written there and read back.
   *
   * @returns the host key of an SSH server that nobody has compared yet, instead
   * @throws MeshError INVALID_ARGUMENT naming the field, and as `CopyTarget`
   */
  async add(settings: TargetSettings): Promise<{ readonly hostKey: string } | { readonly id: string }> {
    if (settings.kind === "ssh" && settings.hostKey === undefined) {
      return { hostKey: await fetchHostKey(sshPlace(settings)) };
    }
    await tryOut(settings);
    const { newId, own, secrets } = this.#components;
    const id = newId();
    await secrets.set(id, settings);
    const { kind, place } = settings;
    await own
      .collection(targetsCollection)
      .put(id, { id, kind, place, copies: [], copiedAt: null, problem: null });
    return { id };
  }

  /** Forgets a target and how to write there; the copies stay. */
  async remove(id: string): Promise<void> {
    const { own, secrets } = this.#components;
    await this.#queue.run(async () => {
      await own.collection(targetsCollection).delete(id);
      await secrets.set(id, undefined);
    });
  }

  /** Has all targets of this node have what is kept. Never rejects for what a target refuses. */
  async copy(wanted: CopiedBackups, signal: AbortSignal): Promise<void> {
    await this.#tellForgotten();
    for (const [id, settings] of this.#components.secrets.all()) {
      await this.#queue.run(() => this.#copyTo(id, settings, wanted, signal));
    }
  }

  async #tellForgotten(): Promise<void> {
    const { own, secrets } = this.#components;
    const targets = own.collection(targetsCollection);
    for (const record of targets.all()) {
      if (secrets.get(record.id) !== undefined || record.problem === FORGOTTEN) continue;
      await targets.put(record.id, { ...record, problem: FORGOTTEN });
    }
  }

  async #copyTo(
    id: string,
    settings: TargetSettings,
    wanted: CopiedBackups,
    signal: AbortSignal,
  ): Promise<void> {
    const { logger, now, own } = this.#components;
    const targets = own.collection(targetsCollection);
    const before = targets.get(id);
    // Removed meanwhile.
    if (before === undefined) return;
    const { clusters, meshes, over, overClusters } = changesOf(before, wanted);
    if ([clusters, meshes, over, overClusters].every(({ length }) => length === 0)) return;
    let { clusterCopies = [], copies } = before;
    let problem: string | null = null;
    let target: CopyTarget | undefined;
    try {
      target = await openTarget(settings);
      for (const copy of overClusters) {
        await target.remove(clusterFileNameOf(copy));
        clusterCopies = clusterCopies.filter((each) => each.id !== copy.id);
      }
      for (const copy of over) {
        await target.remove(fileNameOf(copy));
        copies = copies.filter((each) => each !== copy);
      }
      for (const backup of meshes) {
        await this.#write(target, fileNameOf(backup.id), backup, signal);
        copies = [...copies, backup.id];
      }
      for (const { backup, cluster, file, id: copy } of clusters) {
        await this.#write(target, clusterFileNameOf({ backup, cluster }), file, signal);
        clusterCopies = [...clusterCopies, { id: copy, backup, cluster }];
      }
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      if (signal.aborted) return;
      problem = error.message.slice(0, 500);
      logger.warn({ target: id, problem }, "Backups could not be copied");
    } finally {
      target?.close();
    }
    const isCopied = copies !== before.copies || clusterCopies !== before.clusterCopies;
    if (!isCopied && problem === before.problem) return;
    const copiedAt = isCopied ? new Date(now()).toISOString() : before.copiedAt;
    const record: TargetRecord = { ...before, copies, clusterCopies, copiedAt, problem };
    await targets.put(id, record);
  }

  async #write(
    target: CopyTarget,
    name: string,
    { bytes, sha256 }: StoredFile,
    signal: AbortSignal,
  ): Promise<void> {
    const path = await this.#components.files.fetch({ bytes, sha256 }, { signal });
    await target.writeFile(name, { bytes, path });
    if ((await target.hashOf(name, bytes)) !== sha256)
      throw new MeshError("DATA_LOSS", "What was read back is not what was written");
  }
}

/** What a target lacks, and what it has too much. */
function changesOf(
  { clusterCopies = [], copies }: TargetRecord,
  { backups, clusters, isDeleted, keep }: CopiedBackups,
) {
  const meshes = backups.filter(({ id }) => !copies.includes(id));
  const newestFirst = [...copies, ...meshes.map(({ id }) => id)].toSorted().toReversed();
  const isKept = (id: string) => backups.some((backup) => backup.id === id);
  const over = newestFirst.filter(
    (copy, index) => copies.includes(copy) && (isDeleted(copy) || (index >= keep && !isKept(copy))),
  );
  const lacking = clusters.flatMap(({ backup, cluster, file, id, trial }) => {
    const isThere = clusterCopies.some((copy) => copy.id === id);
    // What was uploaded is somewhere else already.
    if (file === null || backup === null || trial.state !== "passed" || isThere) return [];
    return [{ backup, cluster, file, id }];
  });
  const overClusters = clusterCopies.filter(
    ({ backup, id }) =>
      over.includes(backup) ||
      isDeleted(id) ||
      isDeleted(backup) ||
      (!copies.includes(backup) && clusters.every((kept) => kept.id !== id)),
  );
  return { clusters: lacking, meshes, over, overClusters };
}

export function fileNameOf(backup: string): string {
  return `pi-controller-${backup}.age`;
}

export function clusterFileNameOf({
  backup,
  cluster,
}: {
  readonly backup: string;
  readonly cluster: string;
}): string {
  return `pi-controller-${backup}-${cluster}.age`;
}

async function tryOut(settings: TargetSettings): Promise<void> {
  const target = await openTarget(settings);
  try {
    const text = Buffer.from("Pi-Controller has tried whether it can write here.\n");
    await target.write(TRY_OUT, text);
    if (!text.equals(await target.read(TRY_OUT))) {
      throw new MeshError("DATA_LOSS", "What was read back from there is not what was written");
    }
    await target.remove(TRY_OUT);
  } finally {
    target.close();
  }
}

const schema = targetAdditionSchema.omit({ node: true });

/** What this node needs to write to its targets. */
export class TargetSecrets extends SealedMap<TargetSettings> {
  constructor(components: { readonly vault: Vault }, { path }: { readonly path: string }) {
    super(components, { path, schema });
  }
}
