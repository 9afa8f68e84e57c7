import { hash } from "node:crypto";
import { type CallContext, endDryRun, type Requester, requireRevision } from "@pi-controller/procedures";
import type { ResourceKind } from "@pi-controller/procedures/resource";
import { Emitter, type Unsubscribe } from "@pi-controller/runtime";
import { type Access, MeshError } from "@pi-controller/schema";
import { capitalized } from "../sentence.ts";
import type { RequiredRights } from "../signatures.ts";
import { refusalOf } from "../signing.ts";
import type { Behaviour, ResourceContext, Stored } from "./behaviour.ts";
import { type DraftOptions, draftsFor, settledBy } from "./drafts.ts";
import { type Edit, type EditRecord, MAIN, winnerFirst } from "./edit.ts";
import { type Draft, EditLog } from "./edit-log.ts";
import { EditQueue } from "./edit-queue.ts";
import { firstFree, NameIndex } from "./name-index.ts";
import { withIds, withNames } from "./references.ts";
import { SecretField } from "./secret-field.ts";
import { type Contents, SpecFormat, winningContents } from "./spec-format.ts";

/** Computes the next spec from the present one. Undefined stands for a resource that does not exist. */
export type Update<Spec> = (before: Spec | undefined) => Spec | undefined | Promise<Spec | undefined>;

export interface EditOptions extends DraftOptions {
  /** Gets the spec that has passed all checks, also in a dry run. The edit waits for it, and is not stored if it fails. */
  readonly onChecked?: ((spec: object | undefined) => unknown) | undefined;
}

type Holders = NonNullable<Edit["holders"]>;
type SeenOnNodes = Pick<Edit, "holders" | "parentState"> & Pick<EditOptions, "onChecked">;

type Checks<Spec> = Pick<Behaviour<Spec>, "check" | "checkDeletion">;

/** What the store asks `OnNodes`. */
interface Runners {
  holdersOf(id: string): Holders;
  isPending(edit: Edit): boolean;
}

const UNEDITED = { revision: 0, changedAt: "1970-01-01T00:00:00Z", changedBy: "", version: 0, signature: "" };

/** The resources of one kind. Pass it to `withResources`, which starts it, and adds its procedures, conflicts and backup part. */
export class ResourceStore<Spec extends object, Shown = Spec> {
  readonly context: ResourceContext;
  readonly kind: ResourceKind<Spec, Shown>;
  readonly behaviour: Behaviour<Spec, Shown>;
  readonly log: EditLog;
  /** Set if the kind has a secret field. */
  readonly secret: SecretField<Spec> | undefined;
  readonly #format: SpecFormat<Spec>;
  /** With ids in their references. */
  readonly #byId = new Map<string, Stored<Spec>>();
  readonly #names = new NameIndex();
  /** The names that deleted resources had last. */
  readonly #deletedNames = new NameIndex();
  readonly #referrers: ((id: string) => readonly string[])[] = [];
  readonly #changed: Emitter<string | undefined>;
  readonly #edits = new EditQueue();
  #runners: Runners | undefined;

  constructor(
    context: ResourceContext,
    kind: ResourceKind<Spec, Shown>,
    behaviour: Behaviour<Spec, Shown> = {},
  ) {
    this.context = context;
    this.kind = kind;
    this.behaviour = behaviour;
    this.#format = new SpecFormat(kind, behaviour.parts);
    this.#changed = new Emitter((error) =>
      context.logger.error({ error }, `A listener for ${kind.kind} failed`),
    );
    this.log = new EditLog(context, {
      kind: kind.kind,
      sources: behaviour.formerly?.sources ?? [],
      endedWithAuthor: behaviour.formerly?.endedWithAuthor ?? false,
      ownCopy: behaviour.formerly?.ownCopy,
      rightsOf: (edit) => (this.#format.isValid(edit) ? (edit.rights ?? this.rightsOf(edit)) : undefined),
      onChange: (id) => this.#update(id),
      onOverruled: behaviour.onOverruled,
      exists: behaviour.initial && ((id) => behaviour.initial?.(id) !== undefined),
      isPending: (edit) => this.#runners?.isPending(edit) ?? false,
    });
    this.secret = behaviour.secret && new SecretField(this, behaviour.secret);
    for (const { field, to } of behaviour.references ?? []) {
      to.addReferrer((id) =>
        [...this.#byId.values()]
          .filter(({ spec }) => Reflect.get(spec, field) === id)
          .map(({ name }) => this.subjectOf(name)),
      );
    }
  }

  /** In order of name. */
  all(): Stored<Spec>[] {
    return this.#names.names().flatMap((name) => this.find(name) ?? []);
  }

  /** @param name may be left out for a kind without a key */
  find(name = this.kind.kind): Stored<Spec> | undefined {
    // An initial spec can change unnoticed, so such a resource is not cached.
    const resource = this.behaviour.initial ? this.#read(name) : this.#cached(name);
    return resource && !this.#isGone(resource) ? this.#inForce(resource) : undefined;
  }

  /** @throws MeshError NOT_FOUND */
  require(name = this.kind.kind): Stored<Spec> {
    const resource = this.find(name);
    if (resource !== undefined) return resource;
    const which = this.kind.key.length === 0 ? "" : ` named ${this.behaviour.displayNameOf?.(name) ?? name}`;
    throw new MeshError("NOT_FOUND", `There is no ${this.kind.noun}${which}`);
  }

  /** The entity tag, which is `none` if the resource does not exist. */
  revisionOf(name = this.kind.kind): string {
    const resource = this.find(name);
    return resource && !this.behaviour.isDeletion?.(resource.spec) ? resource.revisionId : "none";
  }

  /** `If-Match` must have the tag of each. A request that changes several resources checks that first. @throws MeshError FAILED_PRECONDITION */
  requireRevisions(names: readonly string[], call: CallContext): void {
    for (const name of names) requireRevision(this.revisionOf(name), capitalized(this.subjectOf(name)), call);
  }

  /** Calls back with its id when a resource or its conflicts have changed, and without one for the unverified edits. */
  observe(listener: (id: string | undefined) => void): Unsubscribe {
    return this.#changed.on(listener);
  }

  /** Creates or replaces a resource. @throws MeshError as `edit` */
  save(spec: Spec, call: CallContext): Promise<void> {
    return this.edit(this.kind.nameOf(spec), () => spec, call);
  }

  /** @throws MeshError NOT_FOUND, unless the kind has no key; as `edit` */
  delete(name: string, call: CallContext): Promise<void> {
    const remove = (): undefined => {
      if (this.kind.key.length > 0 && !this.isContested(name)) this.require(name);
    };
    return this.edit(name, remove, call);
  }

  /**
   * The one way in which a resource changes. It checks the revision and the rights, ends a dry run, and reports the new revision.
   *
   * @throws MeshError PERMISSION_DENIED; FAILED_PRECONDITION for a stale revision; RESOURCE_EXHAUSTED at the limit, or if the disk is full
   */
  async edit(
    name: string,
    update: Update<Spec>,
    call: CallContext,
    options: EditOptions = {},
  ): Promise<void> {
    await this.#edits.alone(() => this.#edit(name, update, call, options, this.behaviour));
  }

  /** Runs the checks of `edit`, and changes nothing. @returns the spec to `put` */
  async check(name: string, update: Update<Spec>, call: CallContext): Promise<Spec | undefined> {
    await this.log.adopt();
    this.requireRevisions([name], call);
    const [id, before] = [this.idFor(name), this.find(name)?.spec];
    const wanted = (await update(before)) ?? this.behaviour.initial?.(id);
    return this.#checked({ id, name, before }, wanted, call, this.behaviour);
  }

  /**
   * Stores a spec that has passed its kind's checks, even if it changes nothing. Concurrent calls share their writes.
   *
   * @param seen what the author has seen of the nodes
   * @returns at least one edit
   * @throws MeshError as `edit`
   */
  put(name: string, spec: Spec | undefined, call: CallContext, seen: SeenOnNodes): Promise<Edit[]> {
    return this.#edits.beside(name, () =>
      this.#edit(name, () => spec, call, { ...seen, isRenewed: true }, {}),
    );
  }

  /** Like `edit`, for a spec from the history, a conflict or a review. See `Behaviour.saveAgain`. */
  async restore(name: string, update: Update<Spec>, call: CallContext, lost?: Edit): Promise<void> {
    if (this.behaviour.saveAgain === undefined)
      return this.edit(name, update, call, lost && { replaces: lost });
    await this.behaviour.saveAgain(name, await update(this.find(name)?.spec), call);
    const [winner, ...losers] = lost ? this.log.headsOf(lost) : [];
    if (winner && lost && losers.includes(lost)) await this.confirm(winner, [lost], call);
  }

  /**
   * Signs a spec now, for `log.publish` to store later and on any node. The kind must have no parts, and its checks do not run.
   *
   * @throws MeshError PERMISSION_DENIED
   */
  async prepare(spec: Spec, call: CallContext, order: Pick<Draft, "leastVersion"> = {}): Promise<EditRecord> {
    const name = this.kind.nameOf(spec);
    const id = this.idFor(name);
    const heads = this.log.headsOf({ id, part: MAIN });
    const content = this.#format.split(this.#withIds(spec)).get(MAIN) ?? null;
    const replaces = settledBy<Spec>(this, content, heads);
    const draft = { ...order, part: MAIN, content, heads, replaces, rank: "usual" } as const;
    const [edit] = await this.log.signAll({ id, name }, [draft], call);
    return (edit as Edit).record;
  }

  /** Signs an accepted edit's content again, which replaces these heads. The kind's checks do not run, as nothing changes. */
  confirm(edit: Edit, replaces: readonly Edit[], call: CallContext): Promise<void> {
    return this.#edits.alone(async () => {
      const { holders, id, name, part } = edit;
      const stored = part === MAIN ? this.#byId.get(id) : undefined;
      // What `current` has taken away must not return with a new version.
      const inForce = stored && this.behaviour.current?.(stored);
      const standalone = "source" in edit.record ? this.behaviour.formerly?.standalone : undefined;
      const whole = standalone ? await standalone(edit, await this.log.history(id)) : edit.content;
      const content = (inForce && this.#format.split(inForce, whole).get(MAIN)) ?? whole;
      const heads = this.log.headsOf(edit);
      if (heads[0] !== edit)
        throw new MeshError("FAILED_PRECONDITION", `${capitalized(this.subjectOf(name))} has changed`);
      for (const each of [edit, ...replaces]) demandAll(call.requester, this.rightsOf(each));
      const repeats = holders && content === edit.content ? (edit.repeats ?? edit.digest) : undefined;
      const changedAt = this.behaviour.keepsChangedAt && edit.changedAt;
      const draft = { holders, repeats, changedAt, part, content, heads, replaces: [edit, ...replaces] };
      await this.log.commit({ id, name }, [{ ...draft, rank: "lowest" }], call);
    });
  }

  /** The API's answer for a resource. It also sets the entity tag. @throws MeshError NOT_FOUND */
  async answer(name: string, call: CallContext): Promise<Shown> {
    call.tell?.({ revision: this.revisionOf(name) });
    const shown = await (this.behaviour.showSetting?.() ?? this.show(this.require(name), call.requester));
    if (shown !== undefined) return shown;
    throw new MeshError("PERMISSION_DENIED", `You have no right to see ${this.subjectOf(name)}`);
  }

  async show(resource: Stored<Spec>, requester: Requester): Promise<Shown | undefined> {
    if (this.behaviour.show) return this.behaviour.show(resource, requester);
    return (this.secret?.conceal(resource.spec) ?? resource.spec) as unknown as Shown;
  }

  /** The specs of edits that have lost a conflict, or are unverified. They may only take rights away. */
  rivalsOf(name: string): Spec[] {
    const id = this.idOf(name) ?? name;
    const losers = [...this.log.partsOf(id).values()].flatMap((heads) => heads.slice(1));
    const unverified = this.log.unverified().filter((edit) => edit.id === id && this.#format.isValid(edit));
    return [...losers, ...unverified].flatMap((edit) => this.specWith(edit) ?? []);
  }

  /** What the newer edits that this node cannot verify would save. Anybody may have written them. */
  unverified(): Pick<Stored<Spec>, "changedAt" | "changedBy" | "name" | "spec">[] {
    return this.log.unverified().flatMap((edit) => {
      const spec = this.#format.isValid(edit) ? this.specWith(edit) : undefined;
      return spec ? [{ name: edit.name, spec, changedAt: edit.changedAt, changedBy: edit.changedBy }] : [];
    });
  }

  /** The accepted edits that have deleted a resource. */
  deletions(): Edit[] {
    const winners = this.log.ids().flatMap((id) => this.log.headsOf({ id, part: MAIN })[0] ?? []);
    return winners.filter(({ content }) => content === null);
  }

  /** Whether it has a newer edit that this node cannot verify. That may be a deletion whose author is under review. */
  isContested(name = this.kind.kind): boolean {
    const id = this.idOf(name) ?? name;
    return this.log.unverified().some((edit) => edit.id === id);
  }

  /** For a kind that must stop while a thief may have signed it, or while it is contested. */
  async isUnderReview(name = this.kind.kind): Promise<boolean> {
    const [winner] = this.log.headsOf({ id: this.idOf(name) ?? name, part: MAIN });
    return (
      this.isContested(name) || (winner !== undefined && (await this.log.problemOf(winner)) !== undefined)
    );
  }

  /** The id of the resource that has this name, or that had it when it was deleted. */
  idOf(name: string): string | undefined {
    const deletions = this.#deletedNames
      .namesakes(name)
      .flatMap((id) => this.log.headsOf({ id, part: MAIN })[0] ?? []);
    return this.#names.idOf(name) ?? deletions.sort(winnerFirst)[0]?.id;
  }

  /** The id that an edit of this name would have. */
  idFor(name: string): string {
    return this.idOf(name) ?? firstFree(name, (id) => this.log.headsOf({ id, part: MAIN }).length > 0);
  }

  /** The name under which `find` has it, or that it had when it was deleted. */
  nameOfId(id: string): string {
    return this.#names.nameOf(id) ?? this.log.headsOf({ id, part: MAIN })[0]?.name ?? id;
  }

  addReferrer(users: (id: string) => readonly string[]): void {
    this.#referrers.push(users);
  }

  runOnNodes(runners: Runners): void {
    this.#runners = runners;
  }

  /** Whether a node has the resource, which it can without an edit. */
  isHeld(id: string): boolean {
    return Object.keys(this.#runners?.holdersOf(id) ?? {}).length > 0;
  }

  /** See `Behaviour.present`. */
  present(spec: Spec | null | undefined): object | null {
    return !spec || this.behaviour.isDeletion?.(spec) ? null : (this.behaviour.present?.(spec) ?? spec);
  }

  pageOf(name: string): string {
    return this.behaviour.pageOf?.(name) ?? this.kind.page;
  }

  /** A phrase for the middle of a sentence, such as "the view hall". */
  subjectOf(name: string): string {
    const { key, noun } = this.kind;
    return key.length === 0 ? `the ${noun}` : `the ${noun} ${this.behaviour.displayNameOf?.(name) ?? name}`;
  }

  /** Identifies the kind among conflicts and signed records. */
  get recordKind(): string {
    return this.behaviour.recordKind ?? this.kind.noun.toLowerCase().replaceAll(" ", "-");
  }

  specOf(id: string, contents: Contents): Spec | undefined {
    const spec = this.#format.join(this.#overInitial(id, contents));
    return spec && withNames(spec, this.behaviour.references);
  }

  /** The spec that the resource would have if this edit won. */
  specWith({ content, id, part }: Edit): Spec | undefined {
    return this.specOf(id, new Map(winningContents(this.log.partsOf(id))).set(part, content));
  }

  /** The most recent of the winning edits. */
  latestOf(id: string): Edit | undefined {
    const winners = [...this.log.partsOf(id).values()].flatMap((heads) => heads[0] ?? []);
    return winners.sort((one, other) => other.revision - one.revision || winnerFirst(one, other))[0];
  }

  /** What its author needs. Without the rights for its other names, a user could give any resource a name of their own. */
  rightsOf({ content, id, name, part }: Pick<Edit, "content" | "id" | "name" | "part">): RequiredRights {
    const { rights } = this.kind;
    const right = part === MAIN && content === null ? rights.delete : rights.save;
    const accessTo = (each: string): Access => ({
      verb: right.verb,
      resource: right.resource,
      ...(right.name !== undefined && { name: each }),
    });
    const spec = this.#format.join(new Map([[MAIN, content]]));
    const own = (part === MAIN ? this.behaviour.rightsOf?.(name, spec) : undefined) ?? [accessTo(name)];
    const otherNames = [id, this.#byId.get(id)?.name ?? id].filter((each) => each !== name);
    if (otherNames.length === 0) return own;
    return [...("anyOf" in own ? [accessTo(name)] : own), ...otherNames.map(accessTo)];
  }

  async #edit(
    name: string,
    update: Update<Spec>,
    call: CallContext,
    options: EditOptions,
    checks: Checks<Spec>,
  ): Promise<Edit[]> {
    await this.log.adopt();
    this.requireRevisions([name], call);
    const id = options.replaces?.id ?? this.idFor(name);
    // Read together, so that an edit which arrives during the checks becomes a conflict instead of being replaced.
    const [parts, stored] = [this.log.partsOf(id), this.find(this.nameOfId(id))];
    const before = stored?.id === id ? stored.spec : undefined;
    const requested = (await update(before)) ?? this.behaviour.initial?.(id);
    const checked = await this.#checked({ id, name, before }, requested, call, checks);
    const after = checked && (this.secret?.seal(id, before, checked) ?? checked);
    await options.onChecked?.(after);
    const current = this.#overInitial(id, winningContents(parts));
    const wanted: Contents = after ? this.#format.split(this.#withIds(after), current.get(MAIN)) : new Map();
    const holders = options.holders ?? this.#runners?.holdersOf(id);
    const drafts = await draftsFor<Spec>(
      this,
      { id, parts, before, after, current, wanted },
      { ...options, holders },
    );
    const resource = { id, name: after === undefined ? name : this.kind.nameOf(after) };
    let edits: Edit[] = [];
    const commit = async (): Promise<void> => {
      edits = await this.log.commit(resource, drafts, call);
    };
    if (drafts.length === 0) endDryRun(call);
    else await (this.secret?.save(after, call, commit) ?? commit());
    call.tell?.({ revision: this.revisionOf(resource.name) });
    const revision = this.latestOf(id)?.revision ?? 0;
    if (drafts.length > 0)
      await this.behaviour.afterEdit?.({ name: resource.name, revision, before, after }, call);
    return edits;
  }

  async #checked(
    { before, id, name }: { readonly before: Spec | undefined; readonly id: string; readonly name: string },
    wanted: Spec | undefined,
    call: CallContext,
    checks: Checks<Spec>,
  ): Promise<Spec | undefined> {
    const { limit, nameOf, noun } = this.kind;
    const content =
      wanted === undefined ? null : (this.#format.split(this.#withIds(wanted)).get(MAIN) ?? null);
    demandAll(
      call.requester,
      this.rightsOf({ id, name: wanted ? nameOf(wanted) : name, part: MAIN, content }),
    );
    if (wanted === undefined) {
      if (before === undefined) return undefined;
      const users = this.#referrers.flatMap((referrers) => referrers(id));
      if (users.length > 0)
        throw new MeshError(
          "FAILED_PRECONDITION",
          `${capitalized(this.subjectOf(name))} is in use. First remove ${users.join(", ")}`,
        );
      await checks.checkDeletion?.(before, call);
      return undefined;
    }
    const spec = (await checks.check?.(wanted, before, call)) ?? wanted;
    if ((this.#names.idOf(nameOf(spec)) ?? id) !== id)
      throw new MeshError("ALREADY_EXISTS", `${capitalized(this.subjectOf(nameOf(spec)))} already exists`);
    if (before === undefined && this.#byId.size >= limit && this.all().length >= limit)
      throw new MeshError("RESOURCE_EXHAUSTED", `There can be at most ${limit} ${noun}s`);
    return spec;
  }

  #update(id: string | undefined): void {
    if (id !== undefined) {
      const resource = this.#read(id);
      if (resource === undefined) this.#byId.delete(id);
      else this.#byId.set(id, resource);
      const [main] = this.log.headsOf({ id, part: MAIN });
      this.#names.set(id, resource?.name);
      this.#deletedNames.set(id, main?.content === null ? main.name : undefined);
    }
    this.#changed.emit(id);
  }

  #overInitial(id: string, contents: Contents): Contents {
    const initial = this.behaviour.initial?.(id);
    return initial ? new Map([...this.#format.split(initial), ...contents]) : contents;
  }

  #read(id: string): Stored<Spec> | undefined {
    const parts = this.log.partsOf(id);
    const initial = this.behaviour.initial?.(id);
    const unedited = initial && { ...UNEDITED, name: id, digest: hash("sha256", JSON.stringify(initial)) };
    const spec = this.#format.join(this.#overInitial(id, winningContents(parts)));
    const [main, latest] = [parts.get(MAIN)?.[0] ?? unedited, this.latestOf(id) ?? unedited];
    if (spec === undefined || main === undefined || latest === undefined) return undefined;
    const winners = [...parts.values()].flatMap(([winner]) => winner?.digest ?? []);
    const digests = [...new Set([main.digest, ...winners])].sort();
    const revisionId = (digests.length === 1 ? main.digest : hash("sha256", digests.join())).slice(0, 16);
    const { changedAt, changedBy, revision } = latest;
    return {
      id,
      name: main.name,
      spec,
      revision,
      revisionId,
      changedAt,
      changedBy,
      version: main.version,
      signature: main.signature,
    };
  }

  /** A resource that is shown with a number has it in its spec too. */
  #cached(name: string): Stored<Spec> | undefined {
    const resource = this.#byId.get(this.#names.idOf(name) ?? "");
    if (resource === undefined || resource.name === name) return resource;
    return { ...resource, name, spec: { ...resource.spec, name } };
  }

  #isGone(resource: Stored<Spec>): boolean {
    const { behaviour, log } = this;
    return (
      (behaviour.formerly?.endedWithRecord && log.hasLostFormer(resource.id)) ||
      behaviour.isGone?.(resource) === true
    );
  }

  #inForce(resource: Stored<Spec>): Stored<Spec> {
    return {
      ...resource,
      spec: withNames(this.behaviour.current?.(resource) ?? resource.spec, this.behaviour.references),
    };
  }

  #withIds(spec: Spec): Spec {
    return withIds(spec, this.kind.noun, this.behaviour.references);
  }
}

/** @throws MeshError PERMISSION_DENIED */
export function demandAll(requester: Requester, rights: RequiredRights): void {
  const refusal = refusalOf(requester, rights);
  if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
}
