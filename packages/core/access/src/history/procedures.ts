// An undo calls the procedure that makes such a change, so it takes the same password, rights and checks.
import { isDeepStrictEqual } from "node:util";
import {
  type CallContext,
  type Implementation,
  implement,
  type Procedures,
  requireRevision,
} from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { Trust } from "@pi-controller/trust";
import * as contract from "../contract/index.ts";
import { apiTokenView } from "../tokens/api-tokens.ts";
import type { AccessHistory, Entry } from "./access-history.ts";

export interface HistoryComponents {
  readonly history: Pick<AccessHistory, "of">;
  readonly procedures: Pick<Procedures, "call">;
  readonly trust: Pick<Trust, "now" | "view">;
}

interface Subject {
  /** Such as "The role gardener". */
  readonly title: string;
  /** Newest first. */
  readonly entries: () => Promise<Entry[]>;
  /** @param spec null for the time before its creation, or for a deletion */
  change(spec: Entry["spec"], current: Entry["spec"], password: string, call: CallContext): Promise<unknown>;
}

export function historyProcedures(components: HistoryComponents): Implementation[] {
  return [
    implement(contract.userHistory, ({ id }) => historyOf(user(components, id))),
    implement(contract.undoUser, (input, call) => undo(user(components, input.id), input, call)),
    implement(contract.roleHistory, ({ name }) => historyOf(role(components, name))),
    implement(contract.undoRole, (input, call) => undo(role(components, input.name), input, call)),
    implement(contract.apiTokenHistory, ({ id }, call) => historyOf(token(components, id, call))),
    implement(contract.undoApiToken, (input, call) => undo(token(components, input.id, call), input, call)),
    implement(contract.getApiToken, ({ id }, call) => {
      const found = requireToken(components, id, call);
      call.tell?.({ revision: found.revoked ? "revoked" : "created" });
      return apiTokenView(found, components.trust);
    }),
  ];
}

function user({ history, procedures, trust }: HistoryComponents, id: string): Subject {
  const { deletedUserNames, users } = trust.view;
  return {
    title: `The user ${users.get(id)?.name ?? deletedUserNames?.get(id) ?? id}`,
    entries: () => history.of("user", id),
    change(spec, current, password, call) {
      if (current === null) throw refusal("A removed user cannot come back: add them again");
      if (spec === null) throw refusal("The user has not changed since they were added: remove them instead");
      const changes = ["disabled", "displayName", "oidcSubject", "roles"]
        .filter((field) => !isDeepStrictEqual(spec[field], current[field]))
        .map((field) => [field, spec[field]] as const);
      if (changes.length === 0 && spec["passwordResetAt"] !== current["passwordResetAt"])
        throw refusal("An earlier password cannot come back: reset the password again");
      return procedures.call(contract.updateUser, { ...Object.fromEntries(changes), id, password }, call);
    },
  };
}

function role({ history, procedures }: HistoryComponents, name: string): Subject {
  return {
    title: `The role ${name}`,
    entries: () => history.of("role", name),
    change: (spec, _current, password, call) =>
      spec === null
        ? procedures.call(contract.removeRole, { name, password }, call)
        : procedures.call(contract.putRole, { rules: [], ...spec, name, password }, call),
  };
}

/** A token can only be revoked, so its statement is its whole history. */
function token(components: HistoryComponents, id: string, call: CallContext): Subject {
  return {
    title: `The API token ${requireToken(components, id, call).name}`,
    async entries() {
      const found = requireToken(components, id, call);
      const { createdAt, expiresAt, name, scope, userName } = apiTokenView(found, components.trust);
      const spec = { name, scope, expiresAt };
      const created = { revision: 1, revisionId: "created", changedAt: createdAt, changedBy: userName, spec };
      if (!found.revoked) return [{ ...created, isCreation: true }];
      const { changedBy = "", issuedAt: changedAt } = found;
      return [{ revision: 2, revisionId: "revoked", changedAt, changedBy, spec: null }, created];
    },
    async change(spec, current, password) {
      if (current === null) throw refusal("A revoked token cannot come back: create a new one");
      if (spec === null) await components.procedures.call(contract.revokeApiToken, { id, password }, call);
    },
  };
}

/** @throws MeshError NOT_FOUND, also for another user's token that the caller may not list */
function requireToken({ trust }: HistoryComponents, id: string, { requester }: CallContext) {
  const found = trust.view.apiTokens.get(id);
  const mayListAll = requester.refusal({ verb: "list", resource: "api-tokens" }) === undefined;
  if (found !== undefined && (mayListAll || found.user === requester.userId)) return found;
  throw new MeshError("NOT_FOUND", "API token not found");
}

async function historyOf(subject: Subject) {
  const entries = await entriesOf(subject);
  return { items: entries.map((entry, index) => shown(entry, index === 0 ? "current" : "replaced")) };
}

async function undo(
  subject: Subject,
  { password, to }: { readonly password: string; readonly to?: string | undefined },
  call: CallContext,
) {
  const entries = await entriesOf(subject);
  const [current, previous] = entries;
  requireRevision(current.revisionId, subject.title, call);
  const target =
    to === undefined
      ? (previous ?? (current.isCreation && { spec: null }))
      : entries.find(({ revision, revisionId }) => revisionId === to || String(revision) === to);
  if (target === undefined) {
    const which = to === undefined ? "earlier revision" : `revision ${to}`;
    throw new MeshError("NOT_FOUND", `${subject.title} has no ${which} in this node's history`);
  }
  // Checking the password takes long enough for another change to arrive. A nested call would ignore the revision.
  const { isNested: _, ...context } = call;
  await subject.change(target.spec, current.spec, password, { ...context, ifMatch: [current.revisionId] });
  const [latest] = await entriesOf(subject);
  call.tell?.({ revision: latest.revisionId });
  return shown(latest, "current");
}

async function entriesOf({ entries, title }: Subject): Promise<[Entry, ...Entry[]]> {
  const [latest, ...earlier] = await entries();
  if (latest === undefined) throw new MeshError("NOT_FOUND", `${title} has no history`);
  return [latest, ...earlier];
}

function shown(entry: Entry, state: "current" | "replaced") {
  const { isCreation: _, ...fields } = entry;
  return { ...fields, state };
}

function refusal(message: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", message, { manual: "guides/users#undo-a-change" });
}
