import { isDeepStrictEqual } from "node:util";
import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import { fetchHostKey } from "@pi-controller/hosts/ssh";
import { abortable, type Logger, SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type TargetView, targetAdditionSchema } from "../contract/target.ts";
import type { BackupNodes } from "../ports.ts";
import { type TargetRecord, targetsCollection } from "../records.ts";
import { SealedMap, type Vault } from "../sealed-map.ts";
import type { CopiedBackups } from "./copy-plan.ts";
import { openTarget, type TargetSettings } from "./copy-target.ts";
import { sshPlace, sshSettingsToStore } from "./ssh-target.ts";
import { TargetSync, type TargetSyncComponents } from "./target-sync.ts";
import { testTarget } from "./verify.ts";

const FORGOTTEN = "this node has lost the target's credentials: remove the target, and add it again";
/** How often a server is asked whether it still has its copies. Folders cost nothing, and are checked on every pass. */
const CHECK_SERVER_EVERY_MS = 3_600_000;
/** The same interval, while somebody is looking at the list of targets. */
const CHECK_WATCHED_SERVER_EVERY_MS = 50_000;
const MAX_PROBLEM_CHARACTERS = 500;

export interface TargetsComponents extends TargetSyncComponents {
  readonly own: WritableDocument;
  readonly documentOf: (node: NodeId) => ReadonlyDocument;
  readonly nodes: Pick<BackupNodes, "all" | "nameOf">;
  readonly secrets: TargetSecrets;
  readonly newId: () => string;
  readonly logger: Logger;
}

/** The storage outside the mesh that this node copies backups to. */
export class Targets {
  readonly #components: TargetsComponents;
  readonly #queue = new SerialQueue();
  /** When each target was last checked, by id. */
  readonly #checkedMs = new Map<string, number>();
  #isWatched = false;

  constructor(components: TargetsComponents) {
    this.#components = components;
  }

  /** The targets of all nodes. */
  all(): readonly TargetView[] {
    const { documentOf, nodes } = this.#components;
    return nodes.all().flatMap((node) =>
      documentOf(node)
        .collection(targetsCollection)
        .all()
        .map(({ copiedAt, copies, id, kind, place, problem }) => ({
          ...{ id, kind, place, copiedAt, problem },
          node,
          nodeName: nodes.nameOf(node),
          copies: copies.length,
        })),
    );
  }

  /** Tells that somebody is looking at the numbers of copies, so that the next pass brings them up to date. */
  noteViewer(): void {
    this.#isWatched = true;
  }

  /**
   * Tests a target, and adds it if it passes.
   *
   * @returns its id; or, for an SSH server without `hostKey`, only the host key for the user to verify
   * @throws MeshError INVALID_ARGUMENT naming the field, and as `testTarget`
   */
  async add(settings: TargetSettings): Promise<{ readonly hostKey: string } | { readonly id: string }> {
    if (settings.kind === "ssh" && settings.hostKey === undefined) {
      return { hostKey: await fetchHostKey(sshPlace(settings)) };
    }
    const { newId, own, secrets } = this.#components;
    const id = newId();
    const target = await openTarget(settings);
    await testTarget(target, `pi-controller-test-${id}`).finally(() => target.close());
    await secrets.set(id, await sshSettingsToStore(settings));
    const { kind, place } = settings;
    const drive = target.mountPoint === undefined ? {} : { mountPoint: target.mountPoint };
    const empty = { copies: [], clusterCopies: [], copiedAt: null, problem: null };
    await own.collection(targetsCollection).put(id, { id, kind, place, ...drive, ...empty });
    return { id };
  }

  /** Forgets a target and its credentials. The copies stay. */
  async remove(id: string): Promise<void> {
    const { own, secrets } = this.#components;
    await this.#queue.run(async () => {
      await own.collection(targetsCollection).delete(id);
      await secrets.set(id, undefined);
      this.#checkedMs.delete(id);
    });
  }

  /** Brings this node's targets up to date. A target's failure goes into its record, and does not reject. */
  async copy(wanted: CopiedBackups, signal: AbortSignal): Promise<void> {
    const checkEveryMs = this.#isWatched ? CHECK_WATCHED_SERVER_EVERY_MS : CHECK_SERVER_EVERY_MS;
    this.#isWatched = false;
    await this.#tellForgotten();
    for (const [id, settings] of this.#components.secrets.all()) {
      await this.#queue.run(async () => {
        const record = this.#components.own.collection(targetsCollection).get(id);
        // It may have been removed meanwhile.
        if (record === undefined || signal.aborted) return;
        const sync = new TargetSync(this.#components, record, wanted);
        if (!sync.hasWork() && !this.#isCheckDue(record, checkEveryMs)) return;
        await this.#update(sync, settings, signal);
      });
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

  #isCheckDue({ id, kind }: TargetRecord, everyMs: number): boolean {
    const checkedMs = this.#checkedMs.get(id);
    // The clock may have been set back.
    return (
      kind === "folder" || checkedMs === undefined || Math.abs(this.#components.now() - checkedMs) >= everyMs
    );
  }

  async #update(sync: TargetSync, settings: TargetSettings, signal: AbortSignal): Promise<void> {
    const { logger, now, own } = this.#components;
    const before = sync.record;
    const { id } = before;
    let problem: string | null = null;
    this.#checkedMs.set(id, now());
    try {
      const target = await abortable(openTarget(settings, before.mountPoint), signal);
      await abortable(sync.run(target, signal), signal).finally(() => target.close());
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof MeshError)) throw error;
      problem = error.message.slice(0, MAX_PROBLEM_CHARACTERS);
      if (problem !== before.problem) logger.warn({ target: id, problem }, "Backups could not be copied");
    }
    const after = { ...sync.record, problem };
    if (!isDeepStrictEqual(after, before)) await own.collection(targetsCollection).put(id, after);
  }
}

const schema = targetAdditionSchema.omit({ node: true });

/** The addresses and credentials of this node's targets. */
export class TargetSecrets extends SealedMap<TargetSettings> {
  constructor(components: { readonly vault: Vault }, { path }: { readonly path: string }) {
    super(components, { path, schema });
  }
}
