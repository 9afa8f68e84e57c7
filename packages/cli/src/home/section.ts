import type { Caller, Environment } from "@pi-controller/cli-kit";
import type { BatchedSave } from "@pi-controller/devices/contract";
import type { Access } from "@pi-controller/schema";
import type * as z from "zod";

export interface Item {
  readonly name: string;
}

export interface Batchable {
  /** Consecutive saves of the same group may run in any order. */
  readonly group: string;
  readonly save: BatchedSave;
}

export interface Section<Spec extends Item = Item> {
  readonly key: string;
  readonly noun: string;
  /** An item, with the ids of nodes in place of their names. It may lack its time zone. */
  readonly schema: z.ZodObject;
  /** The fields that identify an item, by default `name`. Without any, the section is one item instead of a list. */
  readonly keyFields?: readonly string[];
  /** The most items that a mesh can have. */
  readonly limit?: number;
  /** The changes that take the user's password. */
  readonly needsPassword?: readonly ("deletions" | "saves")[];
  /** Set if items of later sections may need one of these, until the plan has changed them. */
  readonly isPrunedLast?: true;
  /** Set if only clusters have its items. An export leaves the section out while one of them does not answer. */
  readonly isInClusters?: true;
  /** Makes an item of the file's fields, if it is not just those. */
  read?(fields: object): Spec;
  /** The reverse, with the names of nodes. @param nodeNames by id */
  write?(spec: Spec, nodeNames: ReadonlyMap<string, string>): object;
  /** The right that a change needs. By default, its verb on the resource `key`. */
  accessFor?(verb: "create" | "delete" | "update", spec: Spec): Access;
  /** What to do instead, if a file cannot make this change. */
  obstacle?(spec: Spec, before: Spec | undefined, env: NodeJS.ProcessEnv): string | undefined;
  /** A dry run of `save`. @returns the item as the node would store it */
  preview?(mesh: Caller, spec: Spec, before: Spec | undefined, env: NodeJS.ProcessEnv): Promise<Spec>;
  /** Undefined for an item that does not run at a time of day. */
  timeZoneOf?(spec: Spec): string | undefined;
  /** Replaces an item's time zone. */
  inTimeZone?(spec: Spec, timeZone: string): Spec;
  /** Completes an item that needs a time zone and names none. */
  withTimeZone?(spec: Spec, timeZone: string): Spec;
  /** Puts each item after those that it refers to, or that protect it. */
  inOrderOfSaving?<Entry extends { readonly spec: Spec }>(items: readonly Entry[]): Entry[];
  /** Whether a stored item stays as it is, although the file's differs from it. */
  satisfies?(stored: Spec, wanted: Spec): boolean;
  /** Lines for the plan, in place of the fields that differ. @param before undefined for a new item */
  details?(spec: Spec, before: Spec | undefined, env: NodeJS.ProcessEnv): string[];
  /** Leaves out of an export the settings that make no difference to this item. */
  shortened?(spec: Spec): Spec;
  /** By default, an export has every item. */
  isExported?(spec: Spec): boolean;
  /** The names of the items that belong to something else. They are neither exported nor pruned. */
  managed?(mesh: Caller): Promise<readonly string[]>;
  load(mesh: Caller): Promise<readonly Spec[]>;
  /** The names of the items that must be saved again even if they are unchanged. */
  unfinished?(mesh: Caller): Promise<readonly string[]>;
  /** Left out if `obstacle` stops every save. @param before undefined for a new item @param environment its variables have the values of secrets */
  save?(mesh: Caller, spec: Spec, before: Spec | undefined, environment: Environment): Promise<unknown>;
  /** The call that `save` makes, for a batch. Undefined if the item must be saved alone, in its place in the order. */
  batchable?(spec: Spec, before: Spec | undefined): Batchable | undefined;
  /** Left out if a file never deletes such items. */
  remove?(mesh: Caller, spec: Spec, environment: Environment): Promise<unknown>;
}

/** Whether a section is a setting that the mesh has only once. */
export function isSingle({ keyFields }: Section): boolean {
  return keyFields?.length === 0;
}
