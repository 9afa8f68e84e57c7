import { isDeepStrictEqual } from "node:util";
import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import { SealedMap, type Vault } from "@pi-controller/feature/sealed-map";
import { fetchHostKey } from "@pi-controller/hosts/ssh";
import type { CallOrigin } from "@pi-controller/procedures";
import { abortable, errorMessage, type Logger, SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type TargetView, targetAdditionSchema } from "../contract/target.ts";
import { type TargetRecord, targetsCollection } from "../records.ts";
import type { CopiedBackups } from "./copy-plan.ts";
import type { CopyTarget, TargetSettings } from "./copy-target.ts";
import { openTarget } from "./open-target.ts";
import type { TargetSync, TargetSyncComponents } from "./target-sync.ts";
import type { TargetWatch, TargetWatchComponents } from "./target-watch.ts";

const FORGOTTEN = "this node has lost the target's credentials: remove the target, and add it again";
const OFFLINE = "The node is down. Start it, or add the target on another node";
/** How often a server is asked whether it still has its copies. Folders cost nothing, and are checked on every pass. */
const CHECK_SERVER_EVERY_MS = 3_600_000;
/** The same interval, while somebody is looking at the list of targets. */
const CHECK_WATCHED_SERVER_EVERY_MS = 50_000;
const MAX_PROBLEM_CHARACTERS = 500;

export interface TargetsComponents extends TargetSyncComponents, TargetWatchComponents {
  readonly own: WritableDocument;
  readonly documentOf: (node: NodeId) => ReadonlyDocument;
  readonly secrets: TargetSecrets;
  readonly newId: () => string;
  readonly logger: Logger;
}

/** The storage outside the mesh that this node copies backups to. Most of its code is loaded with the first target. */
export class Targets {
  readonly #components: TargetsComponents;
  readonly #queue = new SerialQueue();
  /** Keeps simultaneous requests from adding one target twice, without waiting for a running copy. */
  readonly #additions = new SerialQueue();
  /** When each target was last checked, by id. */
  readonly #checkedMs = new Map<string, number>();
  #isWatched = false;
  /** Loaded once the mesh has a target. */
  #watch: TargetWatch | undefined;

  constructor(components: TargetsComponents) {
    this.#components = components;
  }

  /** The targets of all nodes. */
  all(): readonly TargetView[] {
    const { nodes } = this.#components;
    return this.#records().map(({ copiedAt, copies, id, kind, node, place, problem }) => ({
      ...{ id, kind, place, copiedAt },
      problem: nodes.isAlive(node) ? problem : OFFLINE,
      node,
      nodeName: nodes.nameOf(node),
      copies: copies.length,
    }));
  }

  /** See `TargetWatch.problem`. */
  removalProblem(): string | null {
    return this.#watch?.problem ?? null;
  }

  #records(): readonly (TargetRecord & { readonly node: NodeId })[] {
    const { documentOf, nodes } = this.#components;
    return nodes.all().flatMap((node) =>
      documentOf(node)
        .collection(targetsCollection)
        .all()
        .map((record) => ({ ...record, node })),
    );
  }

  /** Notes that a user is viewing the targets, so that the next pass refreshes their numbers of copies. */
  noteViewer(): void {
    this.#isWatched = true;
  }

  /**
   * Tests a target, and adds it if it passes. If this node already has it with other credentials, they are replaced.
   *
   * @returns its id; or, for an SSH server without `hostKey`, only the host key for the user to verify
   * @throws MeshError INVALID_ARGUMENT naming the field; ALREADY_EXISTS; and as `testTarget`
   */
  async add(
    settings: TargetSettings,
    beginChange?: CallOrigin["beginChange"],
  ): Promise<{ readonly hostKey: string } | { readonly id: string }> {
    const { sshPlace, sshSettingsToStore } = await import("./ssh-target.ts");
    const { testTarget } = await import("./verify.ts");
    if (settings.kind === "ssh" && settings.hostKey === undefined) {
      return { hostKey: await fetchHostKey(sshPlace(settings)) };
    }
    const id = this.#components.newId();
    const target = await openTarget(settings, { mountPoints: this.#mountPoints() });
    await testTarget(target, `pi-controller-test-${id}`).finally(() => target.close());
    const stored = await sshSettingsToStore(settings);
    return this.#additions.run(async () => {
      const existing = await this.#findAt(stored);
      if (existing === undefined) {
        beginChange?.();
        await this.#create(id, stored, target.mountPoint);
        return { id };
      }
      await this.#queue.run(() => {
        beginChange?.();
        return this.#replaceLogin(existing.id, stored);
      });
      return { id: existing.id };
    });
  }

  async #create(id: string, settings: TargetSettings, mountPoint: string | undefined): Promise<void> {
    const { own, secrets } = this.#components;
    await secrets.set(id, settings);
    const { kind, place } = settings;
    const drive = mountPoint === undefined ? {} : { mountPoint };
    const empty = { copies: [], clusterCopies: [], copiedAt: null, problem: null };
    await own.collection(targetsCollection).put(id, { id, kind, place, ...drive, ...empty });
  }

  /** Keeps the record, so that the existing copies still count and expire. */
  async #replaceLogin(id: string, settings: TargetSettings): Promise<void> {
    const { own, secrets } = this.#components;
    const { hasSameLogin } = await import("./target-identity.ts");
    const record = this.#get(id);
    const current = secrets.get(id);
    if (current !== undefined && hasSameLogin(current, settings)) {
      throw new MeshError("ALREADY_EXISTS", `This node already has the backup target ${record.place}`);
    }
    await secrets.set(id, settings);
    await own.collection(targetsCollection).put(id, { ...record, place: settings.place, problem: null });
    this.#checkedMs.delete(id);
  }

  /** This node's target at the same location, however it was spelled. */
  async #findAt(settings: TargetSettings): Promise<TargetRecord | undefined> {
    const { own, secrets } = this.#components;
    const { locationOf } = await import("./target-identity.ts");
    const location = await locationOf(settings);
    for (const record of own.collection(targetsCollection).all()) {
      if (record.kind !== settings.kind) continue;
      const other = secrets.get(record.id) ?? { ...settings, place: record.place };
      // An earlier release may have stored an address that is no longer valid.
      if ((await locationOf(other).catch(() => undefined)) === location) return record;
    }
    return undefined;
  }

  /** @throws MeshError NOT_FOUND, naming the node that has the target if another one does */
  #get(id: string): TargetRecord {
    const record = this.#components.own.collection(targetsCollection).get(id);
    if (record !== undefined) return record;
    const owner = this.all().find((target) => target.id === id)?.nodeName;
    const hint = owner === undefined ? "" : ` on this node: it belongs to ${owner}`;
    throw new MeshError("NOT_FOUND", `Backup target ${id} not found${hint}`);
  }

  #mountPoints(): readonly string[] {
    const records = this.#components.own.collection(targetsCollection).all();
    return records.flatMap(({ mountPoint }) => mountPoint ?? []);
  }

  /** Connects to one of this node's targets. The caller closes it. @throws MeshError NOT_FOUND; and as `openTarget` */
  async open(id: string): Promise<CopyTarget> {
    const { mountPoint } = this.#get(id);
    const settings = this.#components.secrets.get(id);
    if (settings === undefined)
      throw new MeshError("NOT_FOUND", `Cannot open backup target ${id}: ${FORGOTTEN}`);
    return openTarget(settings, { lastMountPoint: mountPoint, mountPoints: this.#mountPoints() });
  }

  /** Forgets a target and its credentials. The copies stay. @throws MeshError NOT_FOUND */
  async remove(id: string, beginChange?: CallOrigin["beginChange"]): Promise<void> {
    const { own, secrets } = this.#components;
    this.#get(id);
    await this.#queue.run(async () => {
      beginChange?.();
      await own.collection(targetsCollection).delete(id);
      await secrets.set(id, undefined);
      this.#checkedMs.delete(id);
    });
  }

  /** Brings this node's targets up to date. A target's failure goes into its record, and does not reject. */
  async copy(wanted: CopiedBackups, signal: AbortSignal): Promise<void> {
    const checkEveryMs = this.#isWatched ? CHECK_WATCHED_SERVER_EVERY_MS : CHECK_SERVER_EVERY_MS;
    this.#isWatched = false;
    await this.#checkOtherNodes(wanted);
    await this.#tellForgotten();
    for (const [id] of this.#components.secrets.all()) {
      const { TargetSync } = await import("./target-sync.ts");
      await this.#queue.run(async () => {
        const record = this.#components.own.collection(targetsCollection).get(id);
        const settings = this.#components.secrets.get(id);
        // It may have been removed meanwhile.
        if (record === undefined || settings === undefined || signal.aborted) return;
        const sync = new TargetSync(this.#components, record, wanted);
        if (!sync.hasWork() && !this.#isCheckDue(record, checkEveryMs)) return;
        await this.#update(sync, settings, signal);
      });
    }
  }

  async #checkOtherNodes({ backups: [newest] }: CopiedBackups): Promise<void> {
    const records = this.#records();
    if (records.length > 0)
      this.#watch ??= new (await import("./target-watch.ts")).TargetWatch(this.#components);
    this.#watch?.check(records, newest?.id);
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
    const { logger, nodes, now, own } = this.#components;
    const before = sync.record;
    const { id } = before;
    let problem: string | null = null;
    this.#checkedMs.set(id, now());
    try {
      const drives = { lastMountPoint: before.mountPoint, mountPoints: this.#mountPoints() };
      const target = await abortable(openTarget(settings, drives), signal);
      await abortable(sync.run(target, signal), signal).finally(() => target.close());
    } catch (error) {
      if (signal.aborted) return;
      problem = errorMessage(error).slice(0, MAX_PROBLEM_CHARACTERS);
      if (problem !== before.problem)
        logger.warn({ target: id, problem }, "Could not copy backups to a target");
      if (before.problem === null) this.#components.onCopyFailed?.(id, problem, nodes.self);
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
