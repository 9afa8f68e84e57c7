import { isDeepStrictEqual } from "node:util";
import type { MeshContext } from "@pi-controller/feature";
import { deleterByName } from "@pi-controller/feature/signing";
import { type CallContext, demand, endDryRun, requireRevision } from "@pi-controller/procedures";
import { SerialQueue } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type FlagDefinition, MAX_FLAGS } from "./contract/index.ts";
import type { FlagState, FlagStore } from "./flag-store.ts";
import type { History } from "./history.ts";
import type { manifest } from "./manifest.ts";
import { accessFor, type Revision } from "./revision.ts";
import { existingFlags, unverifiedNames } from "./views.ts";

export interface FlagEditorComponents extends Pick<MeshContext<typeof manifest>, "now"> {
  readonly events: Pick<MeshContext<typeof manifest>["events"], "emit">;
  readonly self: NodeId;
  /** Takes a deleted flag's name out of all roles and token scopes, except those of one user. */
  readonly endGrants: (name: string, exceptUser: string | undefined) => Promise<void>;
  readonly store: Pick<FlagStore, "add" | "hasCurrentSignature" | "read">;
}

/** Computes a flag's next definition, or null to delete it. `history` is undefined for an unknown name. */
export type Edit = (history: History | undefined) => FlagDefinition | null;

const MAX_WAITING_EDITS = 256;
/** Higher numbers are ignored unless they are signed, so that a forged one cannot use up the integers. */
const MAX_UNVERIFIED_NUMBER = 2 ** 32;

/** Turns users' changes into signed revisions, one at a time. */
export class FlagEditor {
  readonly #components: FlagEditorComponents;
  readonly #queue = new SerialQueue({
    maxWaiting: MAX_WAITING_EDITS,
    refusal: () => new MeshError("RESOURCE_EXHAUSTED", "Too many flag changes are pending"),
  });

  constructor(components: FlagEditorComponents) {
    this.#components = components;
  }

  /**
   * Changes one flag. Nothing is written if it stays the same and its signature is still current.
   *
   * @param options.force overrides a newer revision that this node cannot verify
   * @returns the revision that is current afterwards
   * @throws MeshError FAILED_PRECONDITION if `call.ifMatch` names another revision, or if the latest revision is unverified;
   *   RESOURCE_EXHAUSTED if there are too many flags; PERMISSION_DENIED; what `edit` throws
   */
  async change(name: string, edit: Edit, call: CallContext, { force = false } = {}): Promise<Revision> {
    const revision = await this.#queue.run(async () => {
      const state = await this.#components.store.read();
      if (!force && unverifiedNames(state).includes(name)) throw unverifiedError(name);
      call.beginChange?.();
      return this.#change(state, name, edit, call);
    });
    call.tell?.({ revision: revision.id });
    return revision;
  }

  async #change(state: FlagState, name: string, edit: Edit, call: CallContext): Promise<Revision> {
    const { endGrants, events, now, self, store } = this.#components;
    const history = state.histories.get(name);
    const current = history?.[0];
    const definition = edit(history);
    // An undo can delete the flag, which its own right does not cover.
    demand(call.requester, accessFor({ name, definition }));
    requireRevision(current?.id ?? "none", `The flag ${name}`, call);
    const latest = latestRevision(state, name);
    const isUnchanged =
      current !== undefined &&
      !unverifiedNames(state).includes(name) &&
      isDeepStrictEqual(definition, current.definition);
    if (isUnchanged && (await store.hasCurrentSignature(current))) return current;
    if (definition !== null && !current?.definition && existingFlags(state).length >= MAX_FLAGS) {
      throw new MeshError("RESOURCE_EXHAUSTED", `A mesh can have at most ${MAX_FLAGS} flags`);
    }
    endDryRun(call);

    const changedBy = call.requester.userName;
    const changedAt = new Date(now()).toISOString();
    const number = (latest?.number ?? 0) + 1;
    const parent = latest?.id ?? null;
    const revision = await store.add(
      { name, number, parent, definition, changedAt, changedBy, node: self },
      call,
    );
    events.emit(definition === null ? "flags.flag.deleted" : "flags.flag.changed", {
      node: self,
      data: { name, revision: number, by: changedBy },
      correlationId: call.correlationId,
    });
    if (definition === null) await endGrants(name, deleterByName(call, "flags"));
    return revision;
  }
}

/** Includes the revisions that this node rejects, because other nodes may have accepted them while their signatures were valid. */
function latestRevision({ histories, rejected }: FlagState, name: string): Revision | undefined {
  const unverified = rejected.filter((each) => each.name === name && each.number <= MAX_UNVERIFIED_NUMBER);
  return [...(histories.get(name) ?? []), ...unverified].toSorted(
    (one, other) => other.number - one.number,
  )[0];
}

/** A revision holds the whole flag, so one that is based on an older state would discard the newer one on every node. */
function unverifiedError(name: string): MeshError {
  return new MeshError(
    "FAILED_PRECONDITION",
    `This node cannot verify the last change to the flag ${name}. Review it with "pictl security signatures renew", ` +
      'or discard that change with "pictl mesh flags set --force"',
  );
}
