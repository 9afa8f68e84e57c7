import { type CallContext, endDryRun } from "@pi-controller/procedures";
import { Reconciler, type Service, SharedWrite, Subscriptions } from "@pi-controller/runtime";
import { DAY_MS, MeshError, parseJson, type SignatureProblem } from "@pi-controller/schema";
import { newWriter, nextLineage, plausibleLineage } from "@pi-controller/trust/lineage";
import type { RequiredRights } from "../signatures.ts";
import { signRecord } from "../signing.ts";
import type { ResourceContext } from "./behaviour.ts";
import {
  type Content,
  decode,
  decodeAny,
  digestOf,
  type Edit,
  type EditText,
  type FormerSource,
  hasSeen,
  headsAmong,
  isFormer,
  LOST_VERSION,
  MAIN,
  recordSchema,
  toOwnEdit,
  winnerFirst,
} from "./edit.ts";
import { EditDocument, type Published } from "./edit-document.ts";
import type { OwnEdit } from "./own-edits.ts";

const YEAR_MS = 365 * DAY_MS;
/**
 * By precedence between concurrent edits. `leadMs` is added to the time, and beats a clock that is a year fast. `step` is added to
 * the previous version, which may have had a lead itself, and beats that many edits of a lower rank.
 */
const RANKS = {
  protects: { leadMs: 4 * YEAR_MS, step: 1_000_000 },
  cautious: { leadMs: 2 * YEAR_MS, step: 1_000 },
  usual: { leadMs: 0, step: 1 },
  lowest: { leadMs: -Infinity, step: 1 },
} as const;
/** No genuine version is further ahead of the time. */
const MAX_GENUINE_LEAD_MS = RANKS.protects.leadMs + 2 * YEAR_MS;
/** Keeps an author from using up the versions, and allows for any clock that is merely wrong. */
const MAX_LEAD_MS = 100 * YEAR_MS;
const MAX_PUBLISHED_DELETIONS = 200;

export interface EditLogOptions {
  readonly kind: string;
  readonly sources: readonly FormerSource[];
  /** See `Formerly.endedWithAuthor`. */
  readonly endedWithAuthor: boolean;
  /** See `Formerly.ownCopy`. */
  readonly ownCopy: (() => readonly object[]) | undefined;
  /** @returns undefined if the edit's content is malformed */
  readonly rightsOf: (edit: Edit) => RequiredRights | undefined;
  /** Called when the heads of this resource have changed, or without an id when the unverified edits may have. */
  readonly onChange: (id?: string) => void;
  readonly onOverruled: ((lost: Edit) => void) | undefined;
  /** Set for a kind with `Behaviour.initial`. Its deletions hide initial values, so they stay while their resource exists. */
  readonly exists: ((id: string) => boolean) | undefined;
  /** Whether a node has yet to apply the edit. Such a deletion stays in the document. */
  readonly isPending: (edit: Edit) => boolean;
}

/** A change of one part, before it is signed. */
export interface Draft extends Pick<EditText, "holders" | "parentState" | "repeats"> {
  readonly part: string;
  readonly content: Content | null;
  /** The part's heads when the author read it, with the winner first. */
  readonly heads: readonly Edit[];
  /** Those of them that it replaces. The others stay conflicts. */
  readonly replaces: readonly Edit[];
  readonly rank: keyof typeof RANKS;
  /** By default, now. */
  readonly changedAt?: string | undefined;
  /** Takes the place of the time in the version, for a kind that decides which concurrent edits this one beats. */
  readonly leastVersion?: number | undefined;
}

/** The edits of one kind that this node has accepted. It verifies those that arrive, and writes back those that the document lacks. */
export class EditLog implements Service {
  readonly name: string;
  readonly #context: ResourceContext;
  readonly #options: EditLogOptions;
  readonly #document: EditDocument;
  /** By id and part. */
  readonly #heads = new Map<string, Map<string, readonly Edit[]>>();
  /** By digest. An edit takes effect before it is saved, because a full disk must not hold up a withdrawal of access. */
  readonly #unsaved = new Map<string, OwnEdit>();
  /** The ids of the resources whose edits in the document may differ from their heads. Only these are looked at after a change. */
  readonly #unsettled = new Set<string>();
  readonly #saving = new SharedWrite(() => this.#save());
  readonly #checks = new WeakMap<Edit, { view: object; problem: Promise<SignatureProblem | undefined> }>();
  readonly #subscriptions = new Subscriptions();
  readonly #reconciler: Reconciler;
  #unverified: readonly Edit[] = [];
  #writer: string | undefined;

  constructor(context: ResourceContext, options: EditLogOptions) {
    this.name = options.kind;
    this.#context = context;
    this.#options = options;
    this.#document = new EditDocument(context.documents.mesh, options.kind, options.sources);
    this.#reconciler = new Reconciler(context, {
      pass: async () => {
        await this.adopt();
        await Promise.all([this.#saving.add(), this.#writeBack()]);
      },
      failureMessage: `Could not store the edits of ${options.kind}`,
    });
  }

  /** The document must still hold only what the disk had. */
  async start(): Promise<void> {
    const { logger, ownEdits, trust } = this.#context;
    const stored = await ownEdits.heads(this.name).catch((error: unknown) => {
      logger.error(
        { error, kind: this.name },
        "Could not read the accepted edits, so they are verified again",
      );
      return [];
    });
    this.#accept(this.decodeAll(stored), { isSaved: true });
    this.#accept((this.#options.ownCopy?.() ?? []).flatMap((each) => this.decode(each) ?? []));
    const reconcile = (ids: readonly string[]) => {
      for (const id of ids) this.#unsettled.add(id);
      this.#reconciler.trigger();
    };
    this.#document.load();
    const loaded = this.#document.all().map(({ edit }) => edit);
    this.#subscriptions.add(this.#document.observe(reconcile));
    if (stored.length === 0 && !this.#options.endedWithAuthor) await this.#acceptFormer(loaded);
    // The statement that introduces an author may arrive after their edit.
    this.#subscriptions.add(trust.observe(() => reconcile([])));
    reconcile(loaded.map(({ id }) => id));
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
  }

  ids(): string[] {
    return [...this.#heads.keys()].filter((id) => this.#options.exists?.(id) !== false);
  }

  /** The heads of each part, with the winner first. */
  partsOf(id: string): ReadonlyMap<string, readonly Edit[]> {
    return new Map(this.#heads.get(id));
  }

  headsOf({ id, part }: Pick<Edit, "id" | "part">): readonly Edit[] {
    return this.#heads.get(id)?.get(part) ?? [];
  }

  /** The document's edits that would win, but that this node has not accepted. Anybody may have written them. */
  unverified(): readonly Edit[] {
    return this.#unverified.filter((edit) => {
      const [winner] = this.headsOf(edit);
      const { exists, isPending } = this.#options;
      if (!(exists?.(edit.id) ?? edit.content ?? winner?.content ?? isPending(edit))) return false;
      return !this.#isKnown(edit) && (winner === undefined || winnerFirst(edit, winner) < 0);
    });
  }

  /** The edits of one resource that this node has kept, with its heads. */
  async history(id: string): Promise<Edit[]> {
    const unsaved = [...this.#unsaved.values()].filter((edit) => edit.id === id).map(({ record }) => record);
    const saved = await this.#context.ownEdits.history(this.name, id);
    const edits = [...this.decodeAll([...saved, ...unsaved]), ...[...this.partsOf(id).values()].flat()];
    return [...new Map(edits.map((edit) => [edit.digest, edit])).values()];
  }

  /** The document's edits that this node has not accepted, including those that it has yet to verify. */
  unaccepted(): Edit[] {
    return this.#newAmong([...this.#unsettled].flatMap((id) => this.#publishedOf(id)));
  }

  /** @param records JSON */
  decodeAll(records: readonly string[]): Edit[] {
    return records.flatMap((text) => {
      const record = recordSchema.safeParse(parseJson(text)).data;
      return (record && decode(record, this.name, this.#options.sources)) ?? [];
    });
  }

  /** @returns undefined unless it is a record of this kind, of this or an earlier release. It is not verified */
  decode(record: unknown): Edit | undefined {
    return decodeAny(record, this.name, this.#options.sources);
  }

  /** Whether the winner is an old record that has been deleted from its collection. */
  hasLostFormer(id: string): boolean {
    const [winner] = this.headsOf({ id, part: MAIN });
    return winner !== undefined && this.#document.hasLostFormer(winner);
  }

  /** Why a node that has never seen the edit would refuse it. It is verified once for each state of users and members. */
  problemOf(edit: Edit): Promise<SignatureProblem | undefined> {
    const { signatures, trust } = this.#context;
    const known = this.#checks.get(edit);
    if (known?.view === trust.view) return known.problem;
    const { digest, signature } = edit;
    const rights = this.#options.rightsOf(edit);
    const authorName = isFormer(edit) ? edit.authorName : edit.changedBy;
    const problem = rights
      ? signatures.problemOf({ authorName, digest, rights, signature })
      : Promise.resolve("invalid" as const);
    this.#checks.set(edit, { view: trust.view, problem });
    return problem;
  }

  /** Accepts the document's new edits that it can verify. It does so at once, because one may only be safe together with another. */
  async adopt(): Promise<void> {
    const valid: Edit[] = [];
    const unverified: Edit[] = [];
    for (const edit of this.unaccepted()) ((await this.#isValid(edit)) ? valid : unverified).push(edit);
    this.#accept(valid);
    const before = this.#unverified;
    this.#unverified = unverified;
    if (before.length !== unverified.length || before.some((edit, index) => edit !== unverified[index]))
      this.#options.onChange();
  }

  /**
   * Accepts edits that another node has sent ahead of the document. It needs no disk, so a node with a full card still obeys a stop.
   *
   * @returns false if one cannot be verified; none is accepted then
   */
  async receive(edits: readonly Edit[]): Promise<boolean> {
    const arrived = this.#newAmong(edits);
    for (const edit of arrived) if (!(await this.#isValid(edit))) return false;
    this.receiveTrusted(arrived);
    return true;
  }

  /** Like `receive`, for edits from a user's own request or this node's old copy. They are not verified. */
  receiveTrusted(edits: readonly Edit[]): void {
    this.#accept(edits);
    // The document is about to bring them. They are written back later, in case the sender dies before it has.
    if (edits.length > 0) this.#reconciler.retryLater();
    this.#saving.add().catch(() => this.#reconciler.trigger());
  }

  /**
   * Signs changes of one resource as the caller, and stores them all or none.
   *
   * @throws MeshError PERMISSION_DENIED if other nodes would refuse them; as `Collection.put`
   */
  async commit(
    resource: Pick<Edit, "id" | "name">,
    drafts: readonly Draft[],
    call: CallContext,
  ): Promise<Edit[]> {
    const edits = await this.signAll(resource, drafts, call);
    endDryRun(call);
    call.beginChange?.();
    const replaced = [...new Set([resource.id, ...this.#unsettled])]
      .flatMap((id) => this.#document.of(id))
      .filter(
        ({ edit }) =>
          this.#isOutdated(edit) ||
          edits.some(
            (each) => isSamePart(each, edit) && (hasSeen(each, edit) || this.#unverified.includes(edit)),
          ),
      );
    const isEssential = drafts.some(({ rank }) => RANKS[rank].leadMs > 0);
    await this.#document.write(edits, [...replaced, ...this.#obsolete(edits)], { isEssential });
    this.#accept(edits);
    // The reconciler tries again, and logs the error.
    await this.#saving.add().catch(() => this.#reconciler.trigger());
    return edits;
  }

  /** Signs changes of one resource as the caller, without storing them. @throws MeshError PERMISSION_DENIED */
  async signAll(
    resource: Pick<Edit, "id" | "name">,
    drafts: readonly Draft[],
    call: CallContext,
  ): Promise<Edit[]> {
    const heads = [...this.partsOf(resource.id).values()].flat();
    const { nodes, now } = this.#context;
    const shared = {
      ...resource,
      kind: this.name,
      revision: Math.max(0, ...heads.map(({ revision }) => revision)) + 1,
      changedBy: call.requester.userName,
      node: nodes.self,
    };
    const signedAt = new Date(now()).toISOString();
    const edits: Edit[] = [];
    for (const draft of drafts) {
      const { changedAt = signedAt } = draft;
      edits.push(await this.#sign({ ...shared, changedAt, ...this.#order(resource.id, draft) }, call));
    }
    return edits;
  }

  /**
   * Stores an edit that was signed earlier, unless a later one has been made since. It takes effect once it is verified.
   *
   * @param record ignored if it is of another kind
   * @param options.isTrusted it comes from a step that this node has verified, and so counts here even if its author has left since
   * @throws MeshError as `Collection.put`
   */
  async publish(record: unknown, { isTrusted = false } = {}): Promise<void> {
    const edit = this.decode(record);
    if (edit === undefined) return;
    await this.adopt();
    const [winner] = this.headsOf(edit);
    if (winner !== undefined && winnerFirst(winner, edit) <= 0) return;
    const replaced = this.#document
      .of(edit.id)
      .filter((each) => isSamePart(each.edit, edit) && hasSeen(edit, each.edit));
    await (isFormer(edit) ? this.#document.putFormer(edit) : this.#document.write([edit], replaced));
    if (isTrusted) {
      this.#accept([edit]);
      await this.#saving.add().catch(() => this.#reconciler.trigger());
    }
    await this.adopt();
  }

  /** Deletes an unverified edit from the document. */
  async dismiss(unverified: Edit): Promise<void> {
    await this.#document.write(
      [],
      this.#document.of(unverified.id).filter(({ edit }) => edit === unverified),
    );
    await this.adopt();
  }

  #order(id: string, draft: Draft) {
    const { content, heads, holders, leastVersion, parentState, part, rank, repeats, replaces } = draft;
    const { nodes, now, random } = this.#context;
    const nowMs = Math.floor(now());
    // Other nodes may have accepted an unverified edit. But it may be forged, and must not use up the versions.
    const unverified = this.#unverified.filter((edit) => isSamePart(edit, { id, part }));
    const maxClaimed = leastVersion === undefined ? nowMs + MAX_GENUINE_LEAD_MS : nowMs;
    const claimed = unverified.map(({ version }) => Math.min(version, maxClaimed));
    const { leadMs, step } = RANKS[rank];
    const version = Math.max(
      leastVersion ?? nowMs + leadMs,
      Math.max(heads[0]?.version ?? 0, ...claimed) + step,
    );
    // A writer's edit has seen all of that writer's earlier ones, which would end their conflicts.
    const open = heads.filter((head) => !replaces.includes(head));
    const hasOpenConflict = open.some(({ lineage }) => lineage?.writer === this.#writer);
    if (this.#writer === undefined || hasOpenConflict) this.#writer = newWriter(random, nodes.self);
    // Once its nodes have applied such an edit, the author has seen the result there, so replacing it loses nothing.
    const applied = unverified
      .filter(
        (edit) => edit.holders !== undefined && edit.version < version && !this.#options.isPending(edit),
      )
      .map((edit) => ({ version: edit.version, lineage: plausibleLineage(edit) }));
    const lineage = nextLineage([...replaces, ...applied], { version, writer: this.#writer }, open);
    return {
      part,
      content,
      version,
      lineage,
      parent: heads[0]?.digest ?? null,
      parentState,
      holders,
      repeats,
    };
  }

  async #sign(fields: EditText, call: CallContext): Promise<Edit> {
    const text = JSON.stringify(fields);
    const edit = decode({ text, signature: await signRecord(call, digestOf(text)) }, this.name, []);
    if (edit !== undefined && (await this.problemOf(edit)) === undefined) return edit;
    throw new MeshError("PERMISSION_DENIED", "You do not have the rights to sign this change", {
      manual: "concepts/signatures",
    });
  }

  async #isValid(edit: Edit): Promise<boolean> {
    return (await this.problemOf(edit)) === undefined && edit.version <= this.#context.now() + MAX_LEAD_MS;
  }

  #publishedOf(id: string): Edit[] {
    return this.#document.of(id).map(({ edit }) => edit);
  }

  /** Oldest first, so that each enters the history. */
  #newAmong(edits: readonly Edit[]): Edit[] {
    return edits.filter((edit) => !this.#isKnown(edit)).sort((one, other) => winnerFirst(other, one));
  }

  /** A node that was off may have put back an edit that has been replaced. Old records stay, as the history for new nodes. */
  #isOutdated(edit: Edit): boolean {
    return !isFormer(edit) && this.headsOf(edit).some((head) => hasSeen(head, edit));
  }

  /** What these new edits clear out: the edits of resources that no longer exist, or the deletions beyond the limit. */
  #obsolete(edits: readonly Edit[]): Published[] {
    const { exists } = this.#options;
    if (exists) return this.#document.all().filter(({ edit }) => !exists(edit.id));
    if (edits.every(({ content }) => content !== null)) return [];
    const isAlone = ({ edit }: Published) =>
      this.#publishedOf(edit.id).filter((other) => isSamePart(other, edit)).length === 1;
    return this.#document
      .deletions()
      .filter(isAlone)
      .sort((one, other) => winnerFirst(one.edit, other.edit))
      .slice(MAX_PUBLISHED_DELETIONS)
      .filter(({ edit }) => !this.#options.isPending(edit));
  }

  /** Before this store, a node kept only the digests of some kinds' records. */
  async #acceptFormer(edits: readonly Edit[]): Promise<void> {
    for (const edit of this.#newAmong(edits).filter(isFormer))
      if (await this.#context.signatures.wasAccepted(edit.digest)) this.#accept([edit]);
  }

  /** An old record that was signed again keeps its digest, but may get a higher version. */
  #isKnown(edit: Edit): boolean {
    return this.headsOf(edit).some((head) =>
      head.digest === edit.digest ? head.version >= edit.version : hasSeen(head, edit),
    );
  }

  /** Listeners are told afterwards, so that none sees only some parts of one change. */
  #accept(edits: readonly Edit[], { isSaved = false } = {}): void {
    const changed = new Set<string>();
    const overruled: Edit[] = [];
    const hasLost = ({ version }: Edit) => version === LOST_VERSION;
    for (const edit of edits.toSorted((one, other) => Number(hasLost(one)) - Number(hasLost(other)))) {
      if (this.#isKnown(edit) || (hasLost(edit) && this.headsOf(edit).length === 0)) continue;
      const others = this.headsOf(edit).filter(({ digest }) => digest !== edit.digest);
      const heads = headsAmong([edit, ...others]);
      this.#heads.set(edit.id, new Map(this.#heads.get(edit.id)).set(edit.part, heads));
      if (!isSaved) this.#unsaved.set(edit.digest, toOwnEdit(edit, true));
      for (const other of others)
        if (!heads.includes(other)) this.#unsaved.set(other.digest, toOwnEdit(other, false));
      changed.add(edit.id);
      this.#unsettled.add(edit.id);
      if (!isSaved && others[0] !== undefined && heads.indexOf(others[0]) > 0) overruled.push(others[0]);
    }
    for (const id of changed) this.#options.onChange(id);
    for (const lost of overruled) this.#options.onOverruled?.(lost);
  }

  async #save(): Promise<void> {
    const edits = [...this.#unsaved.values()];
    if (edits.length > 0) await this.#context.ownEdits.write(this.name, edits);
    for (const edit of edits) if (this.#unsaved.get(edit.digest) === edit) this.#unsaved.delete(edit.digest);
  }

  async #writeBack(): Promise<void> {
    for (const id of [...this.#unsettled]) {
      const heads = () => [...this.partsOf(id).values()].flat();
      for (const head of this.#options.exists?.(id) === false ? [] : heads()) {
        // An edit that has just arrived is judged in the next pass.
        const isJudged = this.#publishedOf(id).every(
          (edit) => !isSamePart(edit, head) || this.#isKnown(edit) || this.#unverified.includes(edit),
        );
        if (isJudged && this.#isMissing(head)) await this.#document.writeBack(head);
      }
      const isSettled =
        this.#publishedOf(id).every((edit) => this.#isKnown(edit) && !this.#isOutdated(edit)) &&
        !heads().some((head) => this.#isMissing(head));
      if (isSettled) this.#unsettled.delete(id);
    }
  }

  /** Whether the edit is a head that the document needs, and lacks. */
  #isMissing(head: Edit): boolean {
    const heads = this.headsOf(head);
    const ofPart = this.#publishedOf(head.id).filter((edit) => isSamePart(edit, head));
    const isThere = ofPart.some(
      (edit) =>
        edit.digest === head.digest && edit.signature === head.signature && edit.version === head.version,
    );
    if (isThere || !heads.includes(head)) return false;
    // A lone deletion has nothing to hide.
    const isLoneDeletion = head.content === null && ofPart.length === 0 && heads.length === 1;
    return !isLoneDeletion || this.#options.exists !== undefined || this.#options.isPending(head);
  }
}

function isSamePart(one: Pick<Edit, "id" | "part">, other: Pick<Edit, "id" | "part">): boolean {
  return one.id === other.id && one.part === other.part;
}
