// Merges the concurrent statements of a user or role, part by part. The design is in the README.
import { isDeepStrictEqual } from "node:util";
import type { Rule } from "@pi-controller/schema";
import { type Edit, editOf, hasSeen, type StatementLineage } from "./lineage.ts";
import type { StatementOf } from "./statements.ts";

type User = StatementOf<"user">;
type Role = StatementOf<"role">;
export type Mergeable = User | Role;

/** The fields of one part. It includes `deleted`, so that a deletion is an edit of every part. */
export type PartValue<S extends Mergeable> = Partial<S> & Pick<S, "deleted">;

export interface PartEdit<S extends Mergeable> extends Edit {
  readonly part: string;
  readonly value: PartValue<S>;
  /** For a user's roles: the edit that last granted each, also those that were removed since. It is empty for their first roles. */
  readonly grants?: [role: string, edit: string][];
}

export interface Merged<S extends Mergeable = Mergeable> {
  /** The statement in effect. It has no lineage, and may be a merge that the authority has not signed yet. */
  readonly statement: S;
  /** The statements that it was merged from, the winner first. */
  readonly sources: readonly S[];
  /** The edits that nobody has replaced knowingly. A part has several if they were concurrent. */
  readonly edits: readonly PartEdit<S>[];
  /** Those of `edits` that are not fully in effect. */
  readonly lost: readonly PartEdit<S>[];
}

interface Part<S extends Mergeable> {
  readonly fields: readonly (keyof S)[];
  /** Merges two concurrent values of this part. By default, the value with the higher version wins. */
  readonly combine?: (higher: S, lower: S) => Partial<S>;
  /** By default, the fields have to be equal. */
  readonly isInEffect?: (value: Partial<S>, merged: S) => boolean;
}
type Parts<S extends Mergeable> = Readonly<Record<string, Part<S>>>;

const MAX_RULES_OF_ROLE = 64;
const MAX_GRANTS = 32;

const userParts: Parts<User> = {
  keys: { fields: ["signingKey", "boxKey"] },
  roles: {
    fields: ["roles"],
    combine: (one, other) => ({ roles: one.roles.filter((role) => other.roles.includes(role)) }),
    isInEffect: ({ roles = [] }, merged) => roles.every((role) => merged.roles.includes(role)),
  },
  disabled: { fields: ["disabled"], combine: (one, other) => ({ disabled: one.disabled || other.disabled }) },
  oidcSubject: {
    fields: ["oidcSubject"],
    combine: ({ oidcSubject }, other) => ({
      oidcSubject: oidcSubject === other.oidcSubject ? oidcSubject : null,
    }),
  },
  displayName: { fields: ["displayName"] },
};

const roleParts: Parts<Role> = {
  rules: {
    fields: ["rules", "deleted"],
    combine: (one, other) => ({
      rules: commonRules(one.rules, other.rules),
      deleted: one.deleted || other.deleted,
    }),
    isInEffect: ({ rules = [] }, merged) => coversRules(merged.rules, rules),
  },
  description: { fields: ["description"] },
};

/** Statements are immutable, and all users are resolved again whenever any statement arrives. */
const unrivalled = new WeakMap<Mergeable, Merged>();

/** @param sources the concurrent statements of one key, the winner first */
export function merge<S extends Mergeable>(sources: readonly [S, ...S[]]): Merged<S> {
  const [winner, ...rivals] = sources;
  const known = rivals.length === 0 ? unrivalled.get(winner) : undefined;
  if (known !== undefined) return known as Merged<S>;
  const { lineage: _, ...fields } = winner;
  let statement = fields as S;
  const edits: PartEdit<S>[] = [];
  for (const [name, part] of partsOf(winner)) {
    const open = openEdits(sources, name, part);
    const combined = open
      .map(({ source }) => source)
      .reduce((higher, lower) =>
        higher === lower ? higher : { ...higher, ...part.combine?.(higher, lower) },
      );
    statement = { ...without(statement, part.fields), ...pick(combined, part.fields) };
    edits.push(...distinct(open.map(({ edit }) => edit)));
  }
  if (statement.kind === "user" && rivals.length > 0)
    statement = withLogins(statement, sources as readonly Mergeable[] as User[]) as S;
  const result = statement;
  const restorable = edits.map((edit) => withoutRemovedRoles(edit, edits));
  const merged = {
    statement,
    sources,
    edits,
    lost: restorable.filter((edit) => isLost(edit, restorable, result)),
  };
  if (rivals.length === 0) unrivalled.set(winner, merged);
  return merged;
}

/**
 * The edits that a new statement records for each part. A part that it leaves alone keeps its edits, lost ones included.
 *
 * @param before the state that the author has changed, if any
 */
export function nextParts<S extends Mergeable>(
  draft: S,
  before: Pick<Merged<S>, "edits" | "statement"> | undefined,
  own: Edit,
): StatementLineage["parts"] {
  const entries = partsOf(draft).map(([name, part]) => {
    if (before === undefined || !isDeepStrictEqual(valueIn(draft, part), valueIn(before.statement, part)))
      return [
        name,
        [{ ...own, ...(name === "roles" && before && { grants: nextGrants(draft, before, own) }) }],
      ];
    const kept = before.edits.filter((edit) => edit.part === name);
    return [
      name,
      kept.map(({ grants, value, version, writer }) => ({
        writer,
        version,
        ...(grants && { grants }),
        ...(kept.length > 1 && { value }),
      })),
    ];
  });
  return Object.fromEntries(entries);
}

/**
 * See `StatementLineage.resetFactor`.
 *
 * @param factorVersion that of the user's present second factor, or 0
 */
export function nextResetFactor(
  draft: User,
  replaced: readonly Mergeable[],
  factorVersion: number,
): number | undefined {
  const withSameKey = replaced.find((each) => each.kind === "user" && each.signingKey === draft.signingKey);
  if (withSameKey !== undefined || replaced.length === 0) return withSameKey?.lineage?.resetFactor;
  return Math.max(factorVersion, ...replaced.map(({ lineage }) => lineage?.resetFactor ?? 0));
}

function nextGrants<S extends Mergeable>(
  draft: S,
  { edits, statement }: Pick<Merged<S>, "edits" | "statement">,
  { version, writer }: Edit,
): [string, string][] {
  const had = rolesIn(statement);
  const grants = new Map(edits.flatMap((edit) => edit.grants ?? []));
  for (const role of had) if (!grants.has(role)) grants.set(role, "");
  for (const role of rolesIn(draft)) if (!had.includes(role)) grants.set(role, `${writer}/${version}`);
  return [...grants].slice(-MAX_GRANTS);
}

/** Leaves out the roles that an edit has merely kept while another has removed them, so that restoring it does not return those. */
function withoutRemovedRoles<S extends Mergeable>(
  edit: PartEdit<S>,
  edits: readonly PartEdit<S>[],
): PartEdit<S> {
  if (edit.grants === undefined) return edit;
  const own = new Map(edit.grants);
  const removed = edits.flatMap(({ grants = [], value }) =>
    grants
      .filter(([role, by]) => own.get(role) === by && !rolesIn(value).includes(role))
      .map(([role]) => role),
  );
  const roles = rolesIn(edit.value).filter((role) => !removed.includes(role));
  return { ...edit, value: { ...edit.value, roles } };
}

function rolesIn(
  fields: Pick<Mergeable, "deleted"> & { readonly roles?: readonly string[] },
): readonly string[] {
  return fields.roles ?? [];
}

function partsOf<S extends Mergeable>({ kind }: S): [string, Part<S>][] {
  return Object.entries(kind === "user" ? userParts : roleParts);
}

/** The edits of a part that no source has replaced, highest version first. */
function openEdits<S extends Mergeable>(sources: readonly S[], name: string, part: Part<S>) {
  const all = sources.flatMap((source) => editsIn(source, name, part).map((edit) => ({ edit, source })));
  const isKeptBy = (source: S, edit: Edit) =>
    !hasSeen(source, edit) || all.some((each) => each.source === source && isSameEdit(each.edit, edit));
  const open = all.filter(({ edit, source: holder }) =>
    sources.every((source) => isKeptBy(source, edit) || mayUndoWithdrawal(source, holder, part)),
  );
  // Sources with different ancestors that have no lineage can each claim to have seen the other's edit.
  const candidates = open.length > 0 ? open : all.filter(({ source }) => source === sources[0]);
  // The order must not depend on the sources' own versions, or a later edit of another part would change the winner.
  return candidates.sort(
    ({ edit: one }, { edit: other }) =>
      other.version - one.version || (JSON.stringify(one.value) < JSON.stringify(other.value) ? 1 : -1),
  );
}

/** Whether a statement without a lineage allows more than a concurrent one. Its author may have missed a withdrawal with a lower version. */
function mayUndoWithdrawal<S extends Mergeable>(source: S, other: S, part: Part<S>): boolean {
  if (source.lineage !== undefined || source.deleted || part.combine === undefined) return false;
  return !isInEffect(part, valueIn(source, part), { ...source, ...part.combine(source, other) });
}

function editsIn<S extends Mergeable>(source: S, name: string, part: Part<S>): PartEdit<S>[] {
  const value = valueIn(source, part);
  const recorded = source.lineage?.parts?.[name];
  if (recorded !== undefined) return recorded.map((edit) => ({ value, ...edit, part: name }) as PartEdit<S>);
  // An edit without a lineage may have changed any part, but new keys would have ended the user's sessions.
  const isOfKeys = source.kind === "user" && name === "keys" && !source.deleted;
  return [{ ...editOf(source), ...(isOfKeys && { version: source.sessionsSince ?? 1 }), part: name, value }];
}

function isLost<S extends Mergeable>(edit: PartEdit<S>, edits: readonly PartEdit<S>[], merged: S): boolean {
  const { part: name, value } = edit;
  if (value.deleted || !edits.some((other) => other !== edit && other.part === name)) return false;
  if (merged.deleted) return true;
  return !isInEffect(new Map(partsOf(merged)).get(name) as Part<S>, value, merged);
}

function isInEffect<S extends Mergeable>(part: Part<S>, value: PartValue<S>, merged: S): boolean {
  return part.isInEffect?.(value, merged) ?? isDeepStrictEqual(value, valueIn(merged, part));
}

/** Ends the logins of each side that has missed a withdrawal, however high its version is. */
function withLogins(merged: User, sources: readonly User[]): User {
  const { stolen: _stolen, unconfirmedDemotion: _, ...user } = merged;
  const latest = Math.max(...sources.map(({ sessionsSince = 1 }) => sessionsSince));
  const outdated = sources.filter(
    ({ disabled, oidcSubject, sessionsSince = 1, signingKey }) =>
      sessionsSince < latest ||
      disabled !== user.disabled ||
      signingKey !== user.signingKey ||
      (oidcSubject !== null && oidcSubject !== user.oidcSubject),
  );
  const sessionsSince = Math.max(latest, ...outdated.map(({ version }) => version + 1));
  const isAdmin = ({ disabled, roles }: User) => !disabled && roles.includes("admin");
  const isDemoted = !isAdmin(user) && sources.some((each) => isAdmin(each) || each.unconfirmedDemotion);
  return {
    ...user,
    version: Math.max(user.version, sessionsSince),
    ...(sessionsSince > 1 && { sessionsSince }),
    ...(isDemoted && { unconfirmedDemotion: true }),
    ...((user.deleted || user.disabled) && theftIn(sources)),
    ...latestIn(sources, "stolenAt"),
    ...latestIn(sources, "passwordStolenAt"),
  };
}

function latestIn(sources: readonly User[], field: "passwordStolenAt" | "stolenAt"): Partial<User> {
  const times = sources.flatMap((source) => source[field] ?? []).map(Date.parse);
  return times.length === 0 ? {} : { [field]: new Date(Math.max(...times)).toISOString() };
}

/** A theft that one side knows of counts, and a retirement only if all sides agree. */
function theftIn(sources: readonly User[]): Pick<User, "stolen"> {
  const ended = sources.filter(({ deleted, disabled }) => deleted || disabled);
  if (ended.some(({ stolen }) => stolen === true)) return { stolen: true };
  return ended.length > 0 && ended.every(({ stolen }) => stolen === false) ? { stolen: false } : {};
}

function isSameEdit(one: Edit, other: Edit): boolean {
  return one.writer === other.writer && one.version === other.version;
}

function valueIn<S extends Mergeable>(statement: S, { fields }: Part<S>): PartValue<S> {
  return { ...pick(statement, fields), deleted: statement.deleted };
}

function pick<S extends object>(object: S, fields: readonly (keyof S)[]): Partial<S> {
  const present = fields.filter((field) => object[field] !== undefined);
  return Object.fromEntries(present.map((field) => [field, object[field]])) as Partial<S>;
}

function without<S extends object>(object: S, fields: readonly (keyof S)[]): S {
  return Object.fromEntries(
    Object.entries(object).filter(([field]) => !fields.includes(field as keyof S)),
  ) as S;
}

function distinct<Item>(items: readonly Item[]): Item[] {
  return items.filter((item, index) => items.findIndex((each) => isDeepStrictEqual(each, item)) === index);
}

/** Allows what both lists allow. A rule that both allow in full stays as it was written. */
function commonRules(some: readonly Rule[], others: readonly Rule[]): Rule[] {
  const rules = some.filter((rule) => isCovered(rule, others));
  for (const one of some.filter((rule) => !rules.includes(rule))) {
    for (const other of others) {
      const both = rules.length < MAX_RULES_OF_ROLE ? ruleIntersection(one, other) : undefined;
      if (both !== undefined && !isCovered(both, rules)) rules.push(both);
    }
  }
  return rules;
}

/** Whether each of `others` lies within one of `rules`. */
export function coversRules(rules: readonly Rule[], others: readonly Rule[]): boolean {
  return others.every((rule) => isCovered(rule, rules));
}

function isCovered(rule: Rule, rules: readonly Rule[]): boolean {
  const whole = ruleIntersection(rule, rule);
  return rules.some((other) => isDeepStrictEqual(ruleIntersection(rule, other), whole));
}

/** The rule that allows exactly what both allow; undefined if that is nothing. */
export function ruleIntersection(one: Rule, other: Rule): Rule | undefined {
  const verbs = common(one.verbs, other.verbs);
  const resources = common(one.resources, other.resources);
  const namespaces = commonOptional(one.namespaces, other.namespaces);
  const names = commonOptional(one.names, other.names);
  if ([verbs, resources, namespaces, names].some((list) => list?.length === 0)) return undefined;
  return {
    verbs,
    resources,
    ...(namespaces === undefined ? {} : { namespaces }),
    ...(names === undefined ? {} : { names }),
  };
}

function common<Item extends string>(
  some: readonly (Item | "*")[],
  others: readonly (Item | "*")[],
): (Item | "*")[] {
  if (some.includes("*")) return [...others];
  if (others.includes("*")) return [...some];
  return some.filter((item) => others.includes(item));
}

/** Like `common`, but a missing list matches everything. */
function commonOptional(
  some: readonly string[] | undefined,
  others: readonly string[] | undefined,
): string[] | undefined {
  if (some === undefined || others === undefined) return (some ?? others)?.slice();
  return some.filter((item) => others.includes(item));
}
