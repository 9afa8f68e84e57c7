import { isDeepStrictEqual } from "node:util";
import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import {
  abortable,
  attemptEach,
  errorMessage,
  Reconciler,
  SerialQueue,
  type Service,
  Subscriptions,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { TargetView } from "../contract/target.ts";
import { type TargetRecord, targetsCollection } from "../records.ts";
import type { CopiedBackups } from "./copy-plan.ts";
import { type CopyTarget, kitRequired, type TargetSettings } from "./copy-target.ts";
import type { openTarget } from "./open-target.ts";
import type { TargetStore } from "./target-store.ts";
import type { TargetSync, TargetSyncComponents } from "./target-sync.ts";
import type { TargetWatch, TargetWatchComponents } from "./target-watch.ts";

const FORGOTTEN = "this node has lost the target's credentials: remove the target, and add it again";
const OFFLINE = "The node is down. Start it, or add the target on another node";
/** How often a server is asked whether it still has its copies. Folders cost nothing, and are checked on every pass. */
const CHECK_SERVER_EVERY_MS = 3_600_000;
/** The same interval, while somebody is looking at the list of targets. */
const CHECK_WATCHED_SERVER_EVERY_MS = 50_000;
/** How long a node waits for an edit that the user has just made on another one, and for its login. */
const WAIT_FOR_EDIT_MS = 10_000;
const MAX_PROBLEM_CHARACTERS = 500;

export interface TargetsComponents
  extends TargetSyncComponents,
    Pick<TargetWatchComponents, "onCopyFailed">,
    Pick<MeshContext, "clock" | "documents" | "logger" | "nodes" | "random"> {
  readonly store: TargetStore;
  readonly own: WritableDocument;
  readonly documentOf: (node: NodeId) => ReadonlyDocument;
  readonly openTarget: typeof openTarget;
  readonly newId: () => string;
}

interface AdditionOptions {
  /** Refuses a folder on a network share, which would get no backups. */
  readonly lacksKit?: boolean;
  /** The targets that may be added again unchanged, for a user to sign them. */
  readonly unapproved?: readonly string[];
}

/** A target that has passed its test. */
export interface TestedTarget {
  /** That of the target at the same place, if this node has one. */
  readonly id: string;
  readonly settings: TargetSettings;
  readonly mountPoint?: string | undefined;
}

type ListedTarget = TargetRecord & { readonly node: NodeId };

/** The storage outside the mesh that this node copies backups to. Most of its code is loaded with the first target. */
export class Targets implements Service {
  readonly name = "backup targets";
  readonly #components: TargetsComponents;
  readonly #store: TargetStore;
  readonly #subscriptions = new Subscriptions();
  readonly #queue = new SerialQueue();
  readonly #cleanUp: Reconciler;
  /** When each target was last checked, by id. */
  readonly #checkedMs = new Map<string, number>();
  /** By id: see `TargetRecord.versionsKept`. The next check of the target saves it. */
  readonly #versionsKept = new Map<string, string>();
  #isWatched = false;
  /** Loaded once the mesh has a target. */
  #watch: TargetWatch | undefined;

  constructor(components: TargetsComponents) {
    this.#components = components;
    this.#store = components.store;
    this.#cleanUp = new Reconciler(components, {
      pass: () => this.#dropRemoved(),
      failureMessage: "Could not forget a removed backup target",
    });
  }

  async start(): Promise<void> {
    this.#subscriptions.add(this.#store.resources.observe(() => this.#cleanUp.trigger()));
    this.#cleanUp.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#cleanUp.stop();
  }

  /** Precedes each use of the credentials, so that unreadable ones never count as lost. @throws MeshError UNAVAILABLE */
  async #load(): Promise<void> {
    await this.#store.logins.secrets.load();
    await this.#store.resources.log.adopt();
  }

  /** The targets of all nodes. */
  all(): readonly TargetView[] {
    const { nodes } = this.#components;
    return this.#records().map(({ copiedAt, copies, id, kind, node, place, problem, standbys = [] }) => ({
      ...{ id, kind, place, copiedAt },
      problem: nodes.isAlive(node) ? problem : OFFLINE,
      node,
      nodeName: nodes.nameOf(node),
      standbyNames: standbys.filter((each) => nodes.all().includes(each)).map((each) => nodes.nameOf(each)),
      copies: copies.length,
      ...this.#pendingOf(id),
    }));
  }

  #pendingOf(id: string): Pick<TargetView, "pending"> {
    const since = this.#store.removedAt(id);
    return since === undefined ? {} : { pending: { change: "delete", since } };
  }

  /** The records of all targets. Each names the node that it was added on, if known, even while a standby copies. */
  atHome(): readonly ListedTarget[] {
    return this.#records().map((record) => {
      const home = this.#components.nodes.all().find((node) => node === this.#store.homeOf(record.id));
      return { ...record, ...this.#digestOf(record.id), node: home ?? record.node };
    });
  }

  /** Whether backups reach a drive or a server, and not only a folder on a system disk. Servers get none without a kit. */
  hasExternal(hasKit: boolean): boolean {
    return this.#records().some(({ kind, mountPoint }) =>
      kind === "folder" ? mountPoint !== undefined : hasKit,
    );
  }

  /** See `TargetWatch.problem`. */
  removalProblem(): string | null {
    return this.#watch?.problem(this.#records()) ?? null;
  }

  /** One for each target. A node that is down still has its record after another has taken over, or removed the target. */
  #records(): readonly ListedTarget[] {
    const { documentOf, nodes } = this.#components;
    // Only a folder waits for its node. A server's login has been erased.
    const all = nodes.all().flatMap((node) =>
      documentOf(node)
        .collection(targetsCollection)
        .all()
        .filter((record) => record.kind === "folder" || !this.#store.isObsolete(record))
        .map((record) => ({ ...record, node })),
    );
    return [...Map.groupBy(all, ({ id }) => id)].flatMap(([id, records]) => {
      const holders = this.#store.holdersOf(id);
      const proven = holders.flatMap((holder) => records.filter(({ node }) => node === holder));
      const candidates = proven.length > 0 ? proven : records;
      return candidates.find(({ node }) => nodes.isAlive(node)) ?? candidates.slice(0, 1);
    });
  }

  /** See `BackupStorage.standbyFor`. @param signed see `Approvals.nodesOf`. Any member can add itself to the keeper's list */
  standbyFor(id: string, keeper: NodeId, signed: readonly NodeId[]): NodeId | undefined {
    const { documentOf, nodes } = this.#components;
    const members = nodes.all();
    const isUp = (node: NodeId): boolean => members.includes(node) && nodes.isAlive(node);
    if (isUp(keeper)) return undefined;
    const record = members.includes(keeper)
      ? documentOf(keeper).collection(targetsCollection).get(id)
      : undefined;
    // Another node is preferred, since a restore after the loss of this one then needs no emergency kit.
    const other = record?.standbys?.find(
      (node) => node !== nodes.self && isUp(node) && signed.includes(node),
    );
    return other ?? (this.#settingsOf(id) === undefined ? undefined : nodes.self);
  }

  /** See `BackupStorage.nodeOfTarget`. @param signed as for `standbyFor`. Any member can list a target's id */
  nodeOf(id: string, signed: readonly NodeId[]): NodeId | undefined {
    const { nodes } = this.#components;
    const listed = this.#records().find((record) => record.id === id)?.node;
    const members = signed.filter((node) => nodes.all().includes(node));
    return listed === undefined || members.includes(listed) ? listed : (members[0] ?? listed);
  }

  /** Notes that a user is viewing the targets, so that the next pass refreshes their numbers of copies. */
  noteViewer(): void {
    this.#isWatched = true;
  }

  /**
   * Tests a target that a user wants to add. If this node already has it, the user may replace its credentials.
   *
   * @returns for an SSH server without `hostKey`, only the host key for the user to verify
   * @throws MeshError INVALID_ARGUMENT naming the field; ALREADY_EXISTS; FAILED_PRECONDITION; and as `testTarget`
   */
  async test(
    settings: TargetSettings,
    { lacksKit = false, unapproved = [] }: AdditionOptions = {},
  ): Promise<{ readonly hostKey: string } | TestedTarget> {
    await this.#load();
    const { sshPlace, sshSettingsToStore } = await import("./ssh-target.ts");
    const { findAt, hasSameLogin } = await import("./target-identity.ts");
    const { testTarget } = await import("./verify.ts");
    if (settings.kind === "ssh" && settings.hostKey === undefined) {
      const { fetchHostKey } = await import("@pi-controller/hosts/ssh");
      return { hostKey: await fetchHostKey(sshPlace(settings)) };
    }
    const id = this.#components.newId();
    const target = await this.#open(id, settings);
    if (lacksKit && target.isShare === true) {
      target.close();
      throw kitRequired();
    }
    await testTarget(target, `pi-controller-test-${id}`).finally(() => target.close());
    const stored = await sshSettingsToStore(settings);
    const records = this.#components.own.collection(targetsCollection).all();
    const existing = await findAt(stored, records, (each) => this.#settingsOf(each));
    if (existing === undefined) return { id, settings: stored, mountPoint: target.mountPoint };
    const current = this.#settingsOf(existing.id);
    const isSame = current !== undefined && hasSameLogin(current, stored);
    if (isSame && existing.versionsKept === undefined && !unapproved.includes(existing.id))
      throw new MeshError("ALREADY_EXISTS", `This node already has the backup target ${existing.place}`);
    return { id: existing.id, settings: stored, mountPoint: existing.mountPoint };
  }

  /**
   * Lists a target that a user has just signed for this node. An existing record stays, so that its copies still count and expire.
   *
   * @param version that of the user's edit
   * @throws MeshError UNAVAILABLE if the edit or its login does not arrive
   */
  async adopt(
    id: string,
    { isRestored, version }: { readonly isRestored: boolean; readonly version: number },
  ): Promise<void> {
    const { logins, resources } = this.#store;
    const records = this.#components.own.collection(targetsCollection);
    const hasArrived = () =>
      (resources.find(id)?.version ?? 0) >= version && this.#settingsOf(id) !== undefined;
    await logins.secrets.until(hasArrived, WAIT_FOR_EDIT_MS);
    const list = async (): Promise<void> => {
      const settings = hasArrived() ? this.#settingsOf(id) : undefined;
      if (settings === undefined)
        throw new MeshError("UNAVAILABLE", "The backup target is saved, but has not reached its node yet");
      const { versionsKept: _, ...record } = records.get(id) ?? this.#newRecord(id, settings);
      this.#versionsKept.delete(id);
      this.#checkedMs.delete(id);
      const restored = isRestored && { isRestored };
      await records.put(id, {
        ...record,
        ...this.#digestOf(id),
        ...restored,
        place: settings.place,
        problem: null,
      });
    };
    // A new target need not wait for a running copy.
    await (records.get(id) === undefined ? list() : this.#queue.run(list));
  }

  #settingsOf(id: string): TargetSettings | undefined {
    return this.#store.settingsOf(id);
  }

  #newRecord(id: string, { kind, place }: TargetSettings): TargetRecord {
    const mountPoint = this.#store.resources.find(id)?.spec.mountPoint;
    const drive = mountPoint === undefined ? {} : { mountPoint };
    const empty = { copies: [], clusterCopies: [], copiedAt: null, problem: null };
    return { id, kind, place, ...drive, ...empty, ...this.#standbysOf(id), ...this.#digestOf(id) };
  }

  #standbysOf(id: string): Pick<TargetRecord, "standbys"> {
    const holders = this.#store.holdersOf(id);
    return holders.length === 0
      ? {}
      : { standbys: holders.filter((node) => node !== this.#components.nodes.self) };
  }

  #digestOf(id: string): Pick<TargetRecord, "secretDigest"> {
    const secretDigest = this.#store.digestOf(id);
    return secretDigest === undefined ? {} : { secretDigest };
  }

  /** @throws MeshError NOT_FOUND, naming the node that has the target if another one does */
  #get(id: string): TargetRecord {
    const record = this.#components.own.collection(targetsCollection).get(id);
    if (record !== undefined) return record;
    const owner = this.all().find((target) => target.id === id)?.nodeName;
    const hint = owner === undefined ? "" : ` on this node: it belongs to ${owner}`;
    throw new MeshError("NOT_FOUND", `Backup target ${id} not found${hint}`);
  }

  /** Connects to a target whose credentials this node has. The caller closes it. @throws MeshError NOT_FOUND; and as `openTarget` */
  async open(id: string): Promise<CopyTarget> {
    await this.#load();
    const settings = this.#settingsOf(id);
    if (settings !== undefined && settings.kind !== "folder") return this.#open(id, settings);
    const { mountPoint } = this.#get(id);
    if (settings === undefined)
      throw new MeshError("NOT_FOUND", `Cannot open backup target ${id}: ${FORGOTTEN}`);
    return this.#open(id, settings, mountPoint);
  }

  #open(id: string, settings: TargetSettings, lastMountPoint?: string): Promise<CopyTarget> {
    const { openTarget, own } = this.#components;
    const records = own.collection(targetsCollection).all();
    const drives = { lastMountPoint, mountPoints: records.flatMap(({ mountPoint }) => mountPoint ?? []) };
    return openTarget(settings, drives, (reason) => this.#versionsKept.set(id, reason));
  }

  /** @throws MeshError NOT_FOUND unless this node has the target */
  async requireOwn(id: string): Promise<void> {
    await this.#load();
    if (this.#settingsOf(id) === undefined) this.#get(id);
  }

  /** Resolves once this node has forgotten a target that a user has just removed, or has waited in vain for that edit. */
  async drop(id: string): Promise<void> {
    await this.#store.logins.secrets.until(() => this.#store.removedAt(id) !== undefined, WAIT_FOR_EDIT_MS);
    await this.#dropRemoved();
  }

  /** The copies stay. */
  #dropRemoved(): Promise<void> {
    const records = this.#components.own.collection(targetsCollection);
    const removed = records.all().filter((record) => this.#store.isObsolete(record));
    return attemptEach(removed, ({ id }) =>
      this.#queue.run(async () => {
        this.#checkedMs.delete(id);
        await records.delete(id);
      }),
    );
  }

  /** Brings this node's targets up to date. A target's failure goes into its record, and does not reject. */
  async copy(wanted: CopiedBackups, signal: AbortSignal): Promise<void> {
    const checkEveryMs = this.#isWatched ? CHECK_WATCHED_SERVER_EVERY_MS : CHECK_SERVER_EVERY_MS;
    this.#isWatched = false;
    await this.#load();
    await this.#dropRemoved();
    await this.#checkOtherNodes(wanted);
    await this.#tellForgotten();
    for (const id of this.#store.ids()) {
      const { TargetSync } = await import("./target-sync.ts");
      await this.#queue.run(async () => {
        if (!(await this.#updateDuty(id))) return;
        const record = this.#components.own.collection(targetsCollection).get(id);
        const settings = this.#settingsOf(id);
        // It may have been removed meanwhile.
        if (record === undefined || settings === undefined || signal.aborted) return;
        // Any member can change the kind in the record.
        const sync = new TargetSync(this.#components, { ...record, kind: settings.kind }, wanted);
        if (!sync.hasWork() && !this.#isCheckDue(record, checkEveryMs)) return;
        await this.#update(sync, settings, signal);
      });
    }
  }

  /** Takes a target over from another holder, or gives it back. @returns whether this node makes its copies */
  async #updateDuty(id: string): Promise<boolean> {
    const { dutyFor } = await import("./takeover.ts");
    const records = this.#components.own.collection(targetsCollection);
    const [settings, secretDigest] = [this.#settingsOf(id), this.#store.digestOf(id)];
    if (settings === undefined) return false;
    if (secretDigest === undefined) {
      // A user has undone the folder's removal.
      if (records.get(id) === undefined && this.#store.resources.find(id)?.spec.kind === "folder")
        await records.put(id, { ...this.#newRecord(id, settings), isRestored: true });
      return true;
    }
    const before = records.get(id);
    const { isCopier, record } = dutyFor(
      this.#components,
      { ...settings, id, secretDigest },
      this.#store.holdersOf(id),
    );
    // The other node may only be restarting, so the server is left alone until there is something to copy.
    if (isCopier && before === undefined) this.#checkedMs.set(id, this.#components.now());
    if (!isDeepStrictEqual(record, before)) await (record ? records.put(id, record) : records.delete(id));
    return isCopier;
  }

  async #checkOtherNodes({ backups: [newest] }: CopiedBackups): Promise<void> {
    const records = this.#records();
    if (records.length > 0)
      this.#watch ??= new (await import("./target-watch.ts")).TargetWatch(this.#components);
    this.#watch?.check(records, newest?.id);
  }

  async #tellForgotten(): Promise<void> {
    const { own } = this.#components;
    const targets = own.collection(targetsCollection);
    for (const record of targets.all()) {
      if (this.#settingsOf(record.id) !== undefined || record.problem === FORGOTTEN) continue;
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
      const target = await abortable(this.#open(id, settings, before.mountPoint), signal);
      await abortable(sync.run(target, signal), signal).finally(() => target.close());
    } catch (error) {
      if (signal.aborted) return;
      problem = errorMessage(error).slice(0, MAX_PROBLEM_CHARACTERS);
      if (problem !== before.problem)
        logger.warn({ target: id, problem }, "Could not copy backups to a target");
      if (before.problem === null) this.#components.onCopyFailed?.(id, problem, nodes.self);
    }
    const versionsKept = before.versionsKept ?? this.#versionsKept.get(id);
    if (versionsKept !== before.versionsKept)
      logger.warn({ target: id, problem: versionsKept }, "A backup target keeps deleted files");
    const after = { ...sync.record, problem, ...(versionsKept !== undefined && { versionsKept }) };
    // Another holder may have removed the target meanwhile.
    if (this.#settingsOf(id) !== undefined && !isDeepStrictEqual(after, before))
      await own.collection(targetsCollection).put(id, after);
  }
}
