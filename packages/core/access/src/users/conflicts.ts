// The edits of users and roles that have lost to concurrent ones, as admins see, restore and discard them.
import type { Conflict } from "@pi-controller/feature/conflicts";
import type { CallContext, Procedures } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { PartEdit, StatementOf, Trust } from "@pi-controller/trust";
import { putRole, updateUser } from "../contract/index.ts";
import { type ConflictNotes, namesakesOf } from "./user-rules.ts";

type User = StatementOf<"user">;
type Role = StatementOf<"role">;
type Listed = Omit<Conflict, "discard">;

export interface UserConflictsComponents {
  readonly trust: Pick<Trust, "now" | "view">;
  readonly notes: ConflictNotes;
  readonly calls: Pick<Procedures, "call">;
}

const MAX_DISCARDED = 500;

const LABELS: Readonly<Record<string, string>> = {
  keys: "Password reset",
  roles: "Roles",
  disabled: "Enabling",
  oidcSubject: "OpenID account",
  displayName: "Display name",
  rules: "Rights",
  description: "Description",
  credential: "Password change",
  "second-factor": "Second factor",
};

const COMMON_ACCESS =
  "Only the access that both changes allow is granted, so restoring this one may grant more.";
const WHOLE_RULES = `${COMMON_ACCESS} That includes any of its rights that the other change has removed.`;
const RESET_PASSWORD =
  "Reset the password if the user does not know the one that works. Then discard this edit.";

/** The conflicts that nobody has discarded. */
export function userConflicts(components: UserConflictsComponents): Conflict[] {
  const { notes, trust } = components;
  const { contested = [], roles } = trust.view;
  const lostEdits = contested.flatMap(({ lost, statement }) =>
    statement.kind === "user"
      ? lost.map((edit) => ofUser(components, statement, edit as PartEdit<User>))
      : lost.map((edit) =>
          ofRole(components, roles.get(statement.name) ?? statement, edit as PartEdit<Role>),
        ),
  );
  return [...lostEdits, ...lostSecrets(components), ...namesakesOf(trust.view).map(ofNamesake)]
    .filter(({ key }) => notes.get(key)?.discardedAtMs === undefined)
    .map((conflict) => ({ ...conflict, discard: (call) => discard(components, conflict, call) }));
}

function ofUser({ calls }: UserConflictsComponents, user: User, edit: PartEdit<User>): Listed {
  const { part, value } = edit;
  const description = `${LABELS[part]} of the user ${user.name}`;
  const fieldIn = (fields: Partial<User>) =>
    part === "keys" ? {} : { [part]: fields[part as keyof User] ?? null };
  const conflict = {
    ...aboutUser(user, keyOfEdit(user.id, edit)),
    lost: { description, content: fieldIn(value) },
    current: { description, content: fieldIn(user) },
  };
  if (user.deleted) {
    const current = { description: `Removal of the user ${user.name}`, content: null };
    return { ...conflict, current, remedy: "Add the user again if you need them. Then discard this edit." };
  }
  if (part === "keys") return { ...conflict, remedy: RESET_PASSWORD };
  return {
    ...conflict,
    note: part === "displayName" ? undefined : COMMON_ACCESS,
    needsPassword: true,
    restore: (call, password = "") =>
      calls.call(updateUser, { id: user.id, ...fieldIn(value), password }, call),
  };
}

function ofRole({ calls }: UserConflictsComponents, role: Role, edit: PartEdit<Role>): Listed {
  const { deleted, name } = role;
  const { part, value } = edit;
  const description = `${LABELS[part]} of the role ${name}`;
  const fieldIn = (fields: Partial<Role>) => ({ [part]: fields[part as keyof Role] });
  return {
    kind: "role",
    key: keyOfEdit(name, edit),
    page: "security/roles",
    right: { verb: "update", resource: "roles", name },
    lost: { description, content: fieldIn(value) },
    current: deleted
      ? { description: `Deletion of the role ${name}`, content: null }
      : { description, content: fieldIn(role) },
    note: part === "rules" ? WHOLE_RULES : undefined,
    needsPassword: true,
    restore(call, password = "") {
      const change = { description: value.description ?? role.description, rules: value.rules ?? role.rules };
      return calls.call(putRole, { name, ...change, password }, call);
    },
  };
}

/** Only the user can sign these, so nobody else can restore them. */
function lostSecrets({ notes, trust }: UserConflictsComponents): Listed[] {
  return notes.all().flatMap(({ id, lost }) => {
    const user = lost && trust.view.users.get(lost.user);
    if (lost === undefined || user === undefined) return [];
    const side = { description: `${LABELS[lost.kind]} of the user ${user.name}`, content: {} };
    const remedy =
      lost.kind === "credential"
        ? RESET_PASSWORD
        : "Check with the user that their second factor is as they expect, and reset it if not. Then discard this edit.";
    return { ...aboutUser(user, id), lost: side, current: side, remedy };
  });
}

function ofNamesake([first, second]: readonly [User, User]): Listed {
  const contentOf = ({ createdAt, displayName, id, roles }: User) => ({ id, displayName, roles, createdAt });
  return {
    ...aboutUser(second, `${second.id}/name`),
    lost: { description: `Creation of a second user ${second.name}`, content: contentOf(second) },
    current: { description: `User ${first.name}`, content: contentOf(first) },
    note: "Only the older of the two can log in with that name.",
    remedy: `Remove the newer one with: pictl users delete ${second.id}. Add them under another name if you need both.`,
  };
}

function aboutUser({ id }: User, key: string): Omit<Listed, "current" | "lost"> {
  const right = { verb: "update", resource: "users", name: id } as const;
  return { kind: "user", key, page: "security/users", right, restore: undefined };
}

function keyOfEdit(subject: string, { part, version, writer }: PartEdit<User> | PartEdit<Role>): string {
  return `${subject}/${part}/${version}/${writer}`;
}

/** Changes nobody's access, so it needs no signature. */
async function discard(
  { notes, trust }: UserConflictsComponents,
  { key: id, right }: Listed,
  { requester }: CallContext,
): Promise<void> {
  const refusal = requester.refusal(right);
  if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);
  await notes.put(id, { id, discardedAtMs: trust.now() });
  const expired = notes
    .all()
    .filter(({ discardedAtMs }) => discardedAtMs !== undefined)
    .sort((one, other) => (other.discardedAtMs ?? 0) - (one.discardedAtMs ?? 0))
    .slice(MAX_DISCARDED);
  for (const note of expired) await notes.delete(note.id);
}
