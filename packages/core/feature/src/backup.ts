// How a feature takes part in backups.

import { isDeepStrictEqual } from "node:util";
import type { CallContext, MeshNodes, Procedures } from "@pi-controller/procedures";
import {
  displayNameSchema,
  type NodeId,
  nodeIdSchema,
  nodeNameSchema,
  nodeRecordSchema,
  typedLabelsSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import type { NewerCopy } from "./old-card.ts";
import type { Task } from "./recovery/steps.ts";
import type { OpenedSecret } from "./secrets/sealed-copy.ts";
import type { SignedRecord, SignedRecordSource } from "./signatures.ts";

/** Data that a feature saves in every backup of the mesh, and the two ways to restore it. */
export interface BackupPart<Saved = unknown> {
  /** Identifies the data in backup files and in `pictl backups restore-part`, so it must never change. */
  readonly name: string;
  /** What the part contains, as a short phrase for users, such as "Node names and labels". */
  readonly description: string;
  /** Whether restoring it into a running mesh takes `PartRestoreRequest.password`. */
  readonly needsPassword?: boolean;
  /** Whether its data is a list of keys that let somebody in. A backup then follows each change, so that a restore revives none. */
  readonly grantsAccess?: boolean;
  /** The words before an object's name in the steps of a recovery, such as "Restore device". */
  readonly stepTitle?: string;
  /** What users call the object with this name, if that can differ. Lists show it, and users choose by it. */
  shownNameOf?(this: void, name: string): string;
  /** The kind of its objects' signed records, whose keys end with the object's name. Backups and replacements find `suspects` by it. */
  readonly signedKind?: string;
  /** Likewise for their pending changes, if `ofNode` gives the objects as those will leave them. */
  readonly signedChangeKind?: string;
  /** Validates the data of a backup. It has to accept whatever a stored backup may hold. */
  readonly schema: z.ZodType<Saved>;
  /** Set if the data has the digests of secrets, which `Secrets` keeps. */
  readonly secrets?: PartSecrets<Saved>;
  /** @returns JSON data that is not changed afterwards, or undefined if there is nothing to save */
  save(): Saved | undefined | Promise<Saved | undefined>;
  /**
   * Writes the data into a mesh that was just founded from a backup, before any user has logged in. It is called again after
   * an error or a restart, so it must be idempotent.
   */
  restore?(saved: Saved): Promise<void>;
  /**
   * Lists the tasks that give this machine the objects of a lost node, which an admin has chosen it to replace. Nobody may have logged
   * in yet. Each task must be idempotent. The backups feature names the parts that have this.
   *
   * @param saved only that node's objects
   */
  takeOver?(saved: Saved): readonly Task[] | Promise<readonly Task[]>;
  /** Lists how the running mesh differs from the backup, so that a user can restore some or all of it. Changes nothing. */
  compare?(saved: Saved, request: PartRestoreRequest): PartComparison | Promise<PartComparison>;
  /**
   * Like `save`, but only the objects that have to move when this node is replaced. `compare` then moves them. It is also called
   * just before each revocation, which it must not delay by waiting for a node that is down.
   *
   * @param earlier the result from before the node was revoked. It supplies only the objects that no longer exist, so that
   *   no later change is undone
   */
  ofNode?(node: Pick<SavedNode, "id" | "name">, earlier?: Saved): Saved | Promise<Saved>;
  /** Sentences for the result of a restore or replacement: what cannot come back, and what people have to do. */
  remarks?(saved: Saved, request: PartRestoreRequest): readonly string[];
  /** One line about the object with this name, by which a user can tell whether it is theirs. It must contain no secret. */
  summarize?(saved: Saved, name: string): string | undefined;
  /** Converts the newer copy that this node keeps after a start from an old card, so that `compare` can offer it. */
  fromNewerCopy?(copy: NewerCopy): Saved;
}

export interface PartSecrets<Saved> {
  /** The digests of the secrets that restoring this data takes. */
  neededBy(saved: Saved): readonly string[];
  /** Names the secrets that a user has to change after a theft. By default, the part's description stands for them. */
  namesIn?(saved: Saved): readonly string[];
}

export type ComparablePart = BackupPart & Required<Pick<BackupPart, "compare">>;

/** The parts that can be restored into a running mesh. */
export function restorableParts(parts: readonly BackupPart[]): readonly ComparablePart[] {
  return parts.filter((part): part is ComparablePart => part.compare !== undefined);
}

export type Section = Pick<BackupPart, "compare" | "save" | "schema">;

/** One part for several kinds that users restore under one name. Its data has that of each section under its key, in the order of a restore. */
export function joinParts(
  about: Pick<BackupPart, "description" | "name" | "stepTitle">,
  byKey: Readonly<Record<string, Section>>,
): BackupPart<Record<string, unknown>> {
  const sections = Object.entries(byKey);
  return {
    ...about,
    schema: z.object(Object.fromEntries(sections.map(([key, { schema }]) => [key, schema.optional()]))),
    async save() {
      const all = await Promise.all(
        sections.map(async ([key, section]) => [key, await section.save()] as const),
      );
      const saved = all.filter(([, data]) => data !== undefined);
      return saved.length === 0 ? undefined : Object.fromEntries(saved);
    },
    async compare(saved, request) {
      const compared: (PartComparison | undefined)[] = [];
      for (const [key, section] of sections)
        if (saved[key] !== undefined) compared.push(await section.compare?.(saved[key], request));
      return {
        names: compared.flatMap((each) => each?.names ?? []),
        differences: compared.flatMap((each) => each?.differences ?? []),
      };
    },
  };
}

/** The signed records of a part's objects and of their pending changes, each with its object's name. */
export async function signedObjectsOf(
  { signedChangeKind, signedKind }: BackupPart,
  sources: readonly SignedRecordSource[],
): Promise<(Pick<SignedRecord, "isInEffect" | "signature"> & { readonly name: string })[]> {
  const list = async (wanted: string | undefined) =>
    (await sources.find(({ kind }) => kind === wanted)?.list()) ?? [];
  return [...(await list(signedKind)), ...(await list(signedChangeKind))]
    .filter(({ isObsolete }) => isObsolete !== true)
    .map(({ isInEffect, key, signature }) => ({
      name: key.slice(key.lastIndexOf("/") + 1),
      isInEffect,
      signature,
    }));
}

/** A user's request to restore one part into the running mesh. */
export interface PartRestoreRequest {
  /** Calls through the gateway: each call is checked against the user's rights, and each change is audited. */
  readonly calls: Pick<Procedures, "call">;
  readonly context: CallContext;
  /** The mesh that was backed up, and the node that made and signed the backup. */
  readonly origin: { readonly meshId: string; readonly node: NodeId };
  /**
   * Finds the member that takes the place of a node in the backup: the node itself, or else the one that a user has given its
   * place or its saved name.
   *
   * @returns undefined if there is neither
   */
  readonly successorOf: (node: NodeId, savedName: string | undefined) => NodeId | undefined;
  /** The names of the objects that were suspended, or that a thief may have signed. Restoring one must not make it run. */
  readonly suspects?: readonly string[];
  /** Set if each object is restored only once. One that refers to something missing must then fail, so that it is tried again. */
  readonly mustBeWhole?: boolean;
  /** Undefined for a partial restore. After `new-keys` and `old-card`, the machines still have their data. */
  readonly occasion?: "restore" | "replacement" | "new-keys" | "old-card" | undefined;
  /** Set in a trial restore, in which one peer stands for all nodes. */
  readonly isTrial?: boolean;
  /** Whether somebody else may have the old cards. */
  readonly stolen?: boolean;
  /** The key of the emergency kit that opens the backup, or the admin's key that stands in for it. It must never be stored. */
  readonly kitKey?: string | undefined;
  /** The saved secrets, as the kit or an admin's password has opened them. */
  readonly secrets?: readonly OpenedSecret[] | undefined;
  /** The user's own password, if they gave it. */
  readonly password?: string | undefined;
  /** The password for accounts that have to be created again, if the user chose one. */
  readonly newPassword?: string | undefined;
}

/** Creates `PartRestoreRequest.successorOf` for the current members. Any member can take a free name, so the caller must vouch for `nameOf`. */
export function successorsAmong(nodes: Pick<MeshNodes, "all" | "nameOf">): PartRestoreRequest["successorOf"] {
  return (node, savedName) => {
    const members = nodes.all();
    return members.includes(node) ? node : members.find((id) => nodes.nameOf(id) === savedName);
  };
}

/** Whether another node is about to take this one's place, so that its objects count as gone. */
export function isBeingReplaced(
  node: NodeId,
  { successorOf }: Pick<PartRestoreRequest, "successorOf">,
): boolean {
  return (successorOf(node, undefined) ?? node) !== node;
}

export interface PartComparison {
  /** The names of all objects in the saved part, changed or not. The user chooses among them. */
  readonly names: readonly string[];
  readonly differences: readonly Difference[];
}

/** One object that differs from the backup. Either it can be restored, or `problem` says why not. */
export type Difference = {
  readonly name: string;
  /** What restoring it does, for users. See `describeChanges`. */
  readonly change: string;
  /** Set if the object does not come back as it was: a clause such as ", disabled because ...". */
  readonly caveat?: string | undefined;
} & (
  | {
      /** Runs for all chosen objects before any is changed. @throws MeshError INVALID_ARGUMENT if the request lacks something */
      readonly validate?: () => void;
      /**
       * Makes the change through `PartRestoreRequest.calls`. A MeshError is reported, and the other changes go ahead.
       * A dry run calls it too, and ends at its first call that would change something. Any other effect must follow `endDryRun`.
       */
      readonly apply: () => Promise<unknown>;
      /**
       * Set if `apply` starts an operation on this subject, and resolves to an object with the operation's `id`. A recovery
       * waits for it, and for any other that is running on the subject.
       */
      readonly operationSubject?: string;
    }
  | {
      readonly problem: string;
      /** Set if backups leave out what the object needs, because of its size. That fails no trial restore. */
      readonly isTooLarge?: boolean;
    }
);

/** A node as a backup records it. After a restore, a peer is listed as lost, until a machine replaces it. */
export const savedNodeSchema = z.object({
  id: nodeIdSchema,
  name: nodeNameSchema,
  displayName: displayNameSchema.optional(),
  labels: typedLabelsSchema,
  model: z.string().max(200).nullable(),
  /** Only a machine that was added by its address has these. */
  ...nodeRecordSchema.pick({ address: true, macAddress: true }).shape,
});
export type SavedNode = z.infer<typeof savedNodeSchema>;

/** Whether it was added by its address, like a printer, and ran no peer. */
export function isRegisteredMachine({ id }: Pick<SavedNode, "id">): boolean {
  return id.startsWith("manual-");
}

/**
 * Describes the fields of `saved` that have another value in `current`. Null and undefined count as equal.
 *
 * @returns text such as `roles: from monitor to admin`, or undefined if nothing differs
 */
export function describeChanges(current: object, saved: object): string | undefined {
  const now = new Map(Object.entries(current));
  const changes = Object.entries(saved)
    .filter(([field, value]) => !isDeepStrictEqual(now.get(field) ?? null, value ?? null))
    .map(([field, value]) => `${field}: from ${formatValue(now.get(field))} to ${formatValue(value)}`);
  return changes.length === 0 ? undefined : changes.join("; ");
}

function formatValue(value: unknown): string {
  if (value === null || value === undefined || value === "") return "none";
  if (Array.isArray(value)) return value.join(", ") || "none";
  if (typeof value !== "object") return typeof value === "string" ? value : JSON.stringify(value);
  const pairs = Object.entries(value).map(([key, each]) => `${key}=${String(each)}`);
  return pairs.join(" ") || "none";
}
