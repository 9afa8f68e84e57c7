import { isDeepStrictEqual } from "node:util";
import type { Deletion } from "@pi-controller/feature/conflicts";
import type { OwnEdits, Revision } from "@pi-controller/feature/resources";
import type { Requester } from "@pi-controller/procedures";
import { type Logger, SerialQueue, type Service, Subscriptions } from "@pi-controller/runtime";
import type { Trust } from "@pi-controller/trust";
import { undoRole } from "../contract/index.ts";
import { revisionOfRole } from "../users/roles.ts";
import { revisionOfUser } from "../users/user-rules.ts";

export type AccessKind = "role" | "user";

/** A revision as it is stored. Its spec has only what `get` shows. */
export interface Entry extends Omit<Revision<Record<string, unknown>>, "state"> {
  readonly isCreation?: true;
}

/** A user or role at one moment. */
interface State extends Omit<Entry, "revision"> {
  /** Changes with a reset of the password. It is never stored. */
  readonly signingKey?: string;
  readonly version?: number;
}

interface Components {
  readonly logger: Logger;
  readonly ownEdits: OwnEdits;
  readonly trust: Pick<Trust, "now" | "observe" | "statement" | "statements" | "view">;
}

/** Notes each change of a user or role that this node sees. Nothing is written until there is one. */
export class AccessHistory implements Service {
  readonly name = "history of users and roles";
  readonly #components: Components;
  readonly #subscriptions = new Subscriptions();
  readonly #queue = new SerialQueue();
  readonly #last: Record<AccessKind, ReadonlyMap<string, State>>;

  /** Create it before the network starts, so that it knows what this node had before it met the others. */
  constructor(components: Components) {
    this.#components = components;
    this.#last = { role: this.#states("role"), user: this.#states("user") };
  }

  async start(): Promise<void> {
    this.#subscriptions.add(this.#components.trust.observe(() => this.#noteChanges()));
    this.#noteChanges();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    await this.#queue.run(async () => {});
  }

  /** Newest first, and empty if there never was such a user or role. It includes the present state even if the disk has refused that. */
  of(kind: AccessKind, id: string): Promise<Entry[]> {
    return this.#queue.run(async () => {
      const stored = await this.#stored(kind, id);
      const state = this.#last[kind].get(id) ?? this.#deletion(kind, id);
      return state === undefined ? stored : withState(stored, state);
    });
  }

  /** For `Feature.deletions`. A removed user cannot come back. */
  deletedRoles(requester: Requester): Deletion[] {
    return [...this.#components.trust.statements()].flatMap(({ statement }) => {
      if (statement.kind !== "role" || !statement.deleted) return [];
      const { changedBy: deletedBy = "", issuedAt: deletedAt, name } = statement;
      if (requester.refusal({ verb: "get", resource: "roles", name }) !== undefined) return [];
      return { kind: "role", title: name, undo: undoRole.name, key: { name }, deletedBy, deletedAt };
    });
  }

  #noteChanges(): void {
    for (const kind of ["role", "user"] as const) {
      const [earlier, now] = [this.#last[kind], this.#states(kind)];
      this.#last[kind] = now;
      for (const id of new Set([...earlier.keys(), ...now.keys()])) {
        const [before, after] = [earlier.get(id), now.get(id) ?? this.#deletion(kind, id)];
        if (after === undefined || isDeepStrictEqual(before, after)) continue;
        this.#queue
          .run(() => this.#note(kind, id, { before, after }))
          .catch((error: unknown) =>
            this.#components.logger.warn({ error, kind }, "Could not add a change to the history"),
          );
      }
    }
  }

  async #note(
    kind: AccessKind,
    id: string,
    { after, before }: { readonly before: State | undefined; readonly after: State },
  ): Promise<void> {
    const stored = await this.#stored(kind, id);
    const entries =
      before === undefined
        ? withState(stored, { ...after, isCreation: true })
        : withState(withState(stored, before), this.#changeOf(before, after));
    const rows = entries
      .filter((entry) => !stored.includes(entry))
      .map((entry) => ({
        id,
        part: "",
        digest: String(entry.revision),
        version: entry.revision,
        isHead: false,
        record: JSON.stringify(entry),
      }));
    if (rows.length > 0) await this.#components.ownEdits.write(`statements/${kind}`, rows);
  }

  #changeOf(before: State, after: State): State {
    if (after.spec === null) return after;
    // Without a new statement, a grant has ended with its object, or a concurrent change has been merged.
    const changed =
      before.version === after.version
        ? { changedAt: new Date(this.#components.trust.now()).toISOString(), changedBy: "" }
        : after;
    const isReset = after.signingKey !== before.signingKey;
    const { changedAt, changedBy } = changed;
    const spec = { ...after.spec, ...(isReset && { passwordResetAt: changedAt }) };
    return { ...after, changedAt, changedBy, spec };
  }

  async #stored(kind: AccessKind, id: string): Promise<Entry[]> {
    const records = await this.#components.ownEdits.history(`statements/${kind}`, id);
    return records
      .map((record) => JSON.parse(record) as Entry)
      .sort((one, other) => other.revision - one.revision);
  }

  #states(kind: AccessKind): Map<string, State> {
    const { roles, users } = this.#components.trust.view;
    const states = new Map<string, State>();
    for (const role of kind === "role" ? roles.values() : []) {
      const { changedBy = "", description, issuedAt: changedAt, name, rules, version } = role;
      const spec = { name, description, rules };
      states.set(name, { changedAt, changedBy, revisionId: revisionOfRole(role), spec, version });
    }
    for (const user of kind === "user" ? users.values() : []) {
      const { changedBy = "", disabled, displayName = null, name, oidcSubject, roles, signingKey } = user;
      const spec = { name, displayName, roles, disabled, oidcSubject };
      const { id, issuedAt: changedAt, version } = user;
      states.set(id, { changedAt, changedBy, revisionId: revisionOfUser(user), signingKey, spec, version });
    }
    return states;
  }

  #deletion(kind: AccessKind, id: string): State | undefined {
    const statement = this.#components.trust.statement(`${kind}/${id}`)?.statement;
    if (statement?.kind !== "role" && statement?.kind !== "user") return undefined;
    const { changedBy = "", issuedAt: changedAt } = statement;
    return { changedAt, changedBy, revisionId: "none", spec: null };
  }
}

/** Adds a state to a history, unless the latest entry has the same spec. */
function withState(
  entries: readonly Entry[],
  { signingKey: _key, version: _version, ...state }: State,
): Entry[] {
  const [latest, ...earlier] = entries;
  const passwordResetAt = latest?.spec?.["passwordResetAt"];
  const spec = state.spec && { ...(passwordResetAt !== undefined && { passwordResetAt }), ...state.spec };
  if (latest === undefined || !isDeepStrictEqual(latest.spec, spec))
    return [{ ...state, spec, revision: (latest?.revision ?? 0) + 1 }, ...entries];
  const { revisionId } = state;
  return [latest.revisionId === revisionId ? latest : { ...latest, revisionId }, ...earlier];
}
