import { isDeepStrictEqual } from "node:util";
import type { ReadonlyDocument, WritableDocument } from "@pi-controller/document";
import type { HeldSecret } from "@pi-controller/feature/escrow";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { type StateFormat, type StateMap, stateMap } from "@pi-controller/feature/state";
import type { CallOrigin } from "@pi-controller/procedures";
import {
  abortable,
  Emitter,
  errorMessage,
  type Logger,
  SerialQueue,
  type Service,
  Subscriptions,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { type TargetView, targetAdditionSchema } from "../contract/target.ts";
import { moveServerTargets } from "../migrations/server-targets.ts";
import {
  approvalsCollection,
  HAND_OVER_TARGET,
  isRetired,
  MAX_STANDBYS,
  type restoreTarget,
  type TargetRecord,
  targetsCollection,
} from "../records.ts";
import type { CopiedBackups } from "./copy-plan.ts";
import { type CopyTarget, kitRequired, type TargetSettings } from "./copy-target.ts";
import type { openTarget } from "./open-target.ts";
import type { SharedTargets, SharedTargetsComponents } from "./shared-targets.ts";
import type { TargetSync, TargetSyncComponents } from "./target-sync.ts";
import type { TargetWatch, TargetWatchComponents } from "./target-watch.ts";

const FORGOTTEN = "this node has lost the target's credentials: remove the target, and add it again";
const OFFLINE = "The node is down. Start it, or add the target on another node";
/** How often a server is asked whether it still has its copies. Folders cost nothing, and are checked on every pass. */
const CHECK_SERVER_EVERY_MS = 3_600_000;
/** The same interval, while somebody is looking at the list of targets. */
const CHECK_WATCHED_SERVER_EVERY_MS = 50_000;
const MAX_PROBLEM_CHARACTERS = 500;

export const targetsFormat: StateFormat<TargetSettings, StateMap<TargetSettings>> = stateMap(
  targetAdditionSchema.omit({ node: true }),
);

export interface TargetsComponents
  extends TargetSyncComponents,
    Pick<TargetWatchComponents, "onCopyFailed">,
    Omit<SharedTargetsComponents, "onChange"> {
  readonly own: WritableDocument;
  readonly documentOf: (node: NodeId) => ReadonlyDocument;
  readonly openTarget: typeof openTarget;
  readonly newId: () => string;
  readonly logger: Logger;
}

interface AdditionOptions {
  readonly beginChange?: CallOrigin["beginChange"];
  /** Refuses a folder on a network share, which would get no backups. */
  readonly lacksKit?: boolean;
  /** The targets that may be added again unchanged, for a user to sign them. */
  readonly unapproved?: readonly string[];
}

type ListedTarget = TargetRecord & { readonly node: NodeId };

/** The storage outside the mesh that this node copies backups to. Most of its code is loaded with the first target. */
export class Targets implements Service {
  readonly name = "backup targets";
  readonly #folders: StateMap<TargetSettings>;
  readonly #shared: LazyService<SharedTargets>;
  readonly #subscriptions = new Subscriptions();
  readonly #components: TargetsComponents;
  readonly #queue = new SerialQueue();
  readonly #migration = new SerialQueue();
  /** Keeps simultaneous requests from adding one target twice, without waiting for a running copy. */
  readonly #additions = new SerialQueue();
  /** When each target was last checked, by id. */
  readonly #checkedMs = new Map<string, number>();
  /** By id: see `TargetRecord.versionsKept`. The next check of the target saves it. */
  readonly #versionsKept = new Map<string, string>();
  readonly #secretsChanged: Emitter<void>;
  #isWatched = false;
  /** Loaded once the mesh has a target. */
  #watch: TargetWatch | undefined;

  constructor(components: TargetsComponents) {
    this.#components = components;
    this.#folders = components.state.open("targets", targetsFormat);
    this.#secretsChanged = new Emitter((error) =>
      components.logger.error({ error }, "A listener for backup targets failed"),
    );
    this.#shared = new LazyService("shared backup targets", async () => {
      const { SharedTargets } = await import("./shared-targets.ts");
      return new SharedTargets({ ...components, onChange: () => this.#secretsChanged.emit() });
    });
  }

  async start(): Promise<void> {
    await this.#shared.start();
    await this.#load().catch((error: unknown) =>
      this.#components.logger.warn({ error }, "Could not load the backup targets yet"),
    );
    this.#subscriptions.add(
      this.#components.network.handle(HAND_OVER_TARGET, async (request) => {
        await this.#load();
        return (await this.#shared.load()).answer(request);
      }),
    );
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#shared.stop();
  }

  /** Precedes each use of the credentials, so that unreadable ones never count as lost. @throws MeshError UNAVAILABLE */
  async #load(): Promise<void> {
    await this.#folders.load();
    const { own, state } = this.#components;
    await this.#migration.run(() => moveServerTargets(this.#folders, own, () => this.#shared.load()));
    if (state.exists("sharedTargets")) await this.#shared.load();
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
    }));
  }

  /** The records of all targets. Each names the node that it was added on, if known, even while a standby copies. */
  atHome(): readonly ListedTarget[] {
    return this.#records().map((record) => {
      const home = this.#components.nodes
        .all()
        .find((node) => node === this.#shared.loaded?.homeOf(record.id));
      return { ...record, ...this.#digestOf(record.id), node: home ?? record.node };
    });
  }

  /** See `PartSecrets.held`. */
  async heldSecrets(): Promise<readonly HeldSecret[]> {
    await this.#load();
    return this.#shared.loaded?.heldSecrets() ?? [];
  }

  observeSecrets(listener: () => void): Unsubscribe {
    return this.#secretsChanged.on(listener);
  }

  /** Adds a saved target without contacting it, unless this node has it. Files of backups that the mesh does not list are left alone. */
  async restore({
    id,
    mountPoint,
    retirementToken,
    settings,
  }: z.output<typeof restoreTarget.input>): Promise<void> {
    const records = this.#components.own.collection(targetsCollection);
    await this.#load();
    await this.#additions.run(async () => {
      if (records.get(id) !== undefined) return;
      if (settings.kind === "folder") await this.#folders.set(id, settings);
      else await (await this.#shared.load()).restore(id, settings, retirementToken ?? null);
      await records.put(id, { ...this.#newRecord(id, settings, mountPoint), isRestored: true });
    });
    await this.#share();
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
    const { documentOf, documents, nodes } = this.#components;
    const all = nodes.all().flatMap((node) =>
      documentOf(node)
        .collection(targetsCollection)
        .all()
        .filter((record) => nodes.isAlive(node) || !isRetired(documents.mesh, record))
        .map((record) => ({ ...record, node })),
    );
    return [...Map.groupBy(all, ({ id }) => id)].flatMap(([id, records]) => {
      const holders = this.#shared.loaded?.holdersOf(id) ?? [];
      const proven = holders.flatMap((holder) => records.filter(({ node }) => node === holder));
      const candidates = proven.length > 0 ? proven : records;
      return candidates.find(({ node }) => nodes.isAlive(node)) ?? candidates.slice(0, 1);
    });
  }

  /** The other nodes that have proved that they hold the credentials of one of this node's targets, live ones first. */
  standbysOf(id: string): NodeId[] {
    const { nodes } = this.#components;
    const others = this.#shared.loaded?.holdersOf(id).filter((node) => node !== nodes.self) ?? [];
    return [...new Set([...others.filter((node) => nodes.isAlive(node)), ...others])].slice(0, MAX_STANDBYS);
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
   * Tests a target, and adds it if it passes. If this node already has it with other credentials, they are replaced.
   *
   * @returns its id; or, for an SSH server without `hostKey`, only the host key for the user to verify
   * @throws MeshError INVALID_ARGUMENT naming the field; ALREADY_EXISTS; FAILED_PRECONDITION; and as `testTarget`
   */
  async add(
    settings: TargetSettings,
    { beginChange, lacksKit = false, unapproved = [] }: AdditionOptions = {},
  ): Promise<{ readonly hostKey: string } | { readonly id: string }> {
    await this.#load();
    const { sshPlace, sshSettingsToStore } = await import("./ssh-target.ts");
    const { findAt } = await import("./target-identity.ts");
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
    const added = await this.#additions.run(async () => {
      const records = this.#components.own.collection(targetsCollection).all();
      const existing = await findAt(stored, records, (each) => this.#settingsOf(each));
      if (existing === undefined) {
        beginChange?.();
        await this.#create(id, stored, target.mountPoint);
        return { id };
      }
      await this.#queue.run(() => {
        beginChange?.();
        return this.#replaceLogin(existing.id, stored, unapproved.includes(existing.id));
      });
      return { id: existing.id };
    });
    await this.#share();
    return added;
  }

  /** Never rejects, because a full card must not stop the copies. The next pass tries again. */
  async #share(): Promise<void> {
    await this.#shared.loaded
      ?.reconcile()
      .catch((error: unknown) =>
        this.#components.logger.warn({ error }, "Could not share the backup targets with other nodes"),
      );
  }

  #settingsOf(id: string): TargetSettings | undefined {
    return this.#folders.get(id) ?? this.#shared.loaded?.settingsOf(id);
  }

  async #store(id: string, settings: TargetSettings): Promise<void> {
    await (settings.kind === "folder" ? this.#folders : await this.#shared.load()).set(id, settings);
  }

  async #create(id: string, settings: TargetSettings, mountPoint: string | undefined): Promise<void> {
    const { own } = this.#components;
    await this.#store(id, settings);
    await own.collection(targetsCollection).put(id, this.#newRecord(id, settings, mountPoint));
  }

  #newRecord(id: string, { kind, place }: TargetSettings, mountPoint: string | undefined): TargetRecord {
    const drive = mountPoint === undefined ? {} : { mountPoint };
    const empty = { copies: [], clusterCopies: [], copiedAt: null, problem: null };
    return { id, kind, place, ...drive, ...empty, ...this.#digestOf(id) };
  }

  #digestOf(id: string): Pick<TargetRecord, "secretDigest"> {
    const secretDigest = this.#shared.loaded?.digestOf(id);
    return secretDigest === undefined ? {} : { secretDigest };
  }

  /** Keeps the record, so that the existing copies still count and expire. */
  async #replaceLogin(id: string, settings: TargetSettings, mayBeSame: boolean): Promise<void> {
    const { own } = this.#components;
    const { hasSameLogin } = await import("./target-identity.ts");
    const { versionsKept, ...record } = this.#get(id);
    this.#versionsKept.delete(id);
    const current = this.#settingsOf(id);
    const isSame = current !== undefined && hasSameLogin(current, settings);
    if (isSame && versionsKept === undefined) {
      if (mayBeSame) return;
      throw new MeshError("ALREADY_EXISTS", `This node already has the backup target ${record.place}`);
    }
    if (!isSame) await this.#store(id, settings);
    await own
      .collection(targetsCollection)
      .put(id, { ...record, ...this.#digestOf(id), place: settings.place, problem: null });
    this.#checkedMs.delete(id);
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
    const shared = this.#shared.loaded?.settingsOf(id);
    if (shared !== undefined) return this.#open(id, shared);
    const { mountPoint } = this.#get(id);
    const settings = this.#folders.get(id);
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

  /** Whether this node can `remove` a target. */
  async holds(id: string): Promise<boolean> {
    await this.#load();
    return (this.#settingsOf(id) ?? this.#components.own.collection(targetsCollection).get(id)) !== undefined;
  }

  /** Makes all nodes forget a target and its credentials. The copies stay. @throws MeshError NOT_FOUND */
  async remove(id: string, beginChange?: CallOrigin["beginChange"]): Promise<void> {
    const { documents, own } = this.#components;
    await this.#load();
    if (this.#settingsOf(id) === undefined) this.#get(id);
    await this.#queue.run(async () => {
      beginChange?.();
      await this.#shared.loaded?.retire(id);
      await own.collection(targetsCollection).delete(id);
      await this.#folders.set(id, undefined);
      this.#checkedMs.delete(id);
      const approvals = documents.mesh.collection(approvalsCollection);
      if (approvals.get(id) !== undefined) await approvals.delete(id);
    });
  }

  /** Brings this node's targets up to date. A target's failure goes into its record, and does not reject. */
  async copy(wanted: CopiedBackups, signal: AbortSignal): Promise<void> {
    const checkEveryMs = this.#isWatched ? CHECK_WATCHED_SERVER_EVERY_MS : CHECK_SERVER_EVERY_MS;
    this.#isWatched = false;
    await this.#load();
    await this.#share();
    await this.#checkOtherNodes(wanted);
    await this.#tellForgotten();
    const added = this.#folders.all().map(([id]) => id);
    for (const id of new Set([...added, ...(this.#shared.loaded?.ids() ?? [])])) {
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
    const shared = this.#shared.loaded;
    const settings = shared?.settingsOf(id);
    const secretDigest = shared?.digestOf(id);
    if (!shared || !settings || !secretDigest) return true;
    const { dutyFor } = await import("./takeover.ts");
    const records = this.#components.own.collection(targetsCollection);
    const before = records.get(id);
    const { isCopier, record } = dutyFor(
      this.#components,
      { ...settings, id, secretDigest },
      shared.holdersOf(id),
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
