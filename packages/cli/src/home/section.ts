import type { Caller, Environment } from "@pi-controller/cli-kit";
import type { BatchedSave } from "@pi-controller/devices/contract";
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
  readonly key:
    | "apps"
    | "clusters"
    | "devices"
    | "flags"
    | "jobs"
    | "nodes"
    | "rules"
    | "templates"
    | "views";
  readonly noun: string;
  /** An item, with the ids of nodes in place of their names. It may lack its time zone. */
  readonly schema: z.ZodObject & z.ZodType<Item>;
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
  details?(spec: Spec, before: Spec | undefined): string[];
  /** Leaves out of an export the settings that make no difference to this item. */
  shortened?(spec: Spec): Spec;
  /** By default, an export has every item. */
  isExported?(spec: Spec): boolean;
  /** The names of the items that belong to something else. They are neither exported nor pruned. */
  managed?(mesh: Caller): Promise<readonly string[]>;
  load(mesh: Caller): Promise<readonly Spec[]>;
  /** The names of the items that must be saved again even if they are unchanged. */
  unfinished?(mesh: Caller): Promise<readonly string[]>;
  /** @param before undefined for a new item @param environment its variables have the values of secrets */
  save(mesh: Caller, spec: Spec, before: Spec | undefined, environment: Environment): Promise<unknown>;
  /** The call that `save` makes, for a batch. Undefined if the item must be saved alone, in its place in the order. */
  batchable?(spec: Spec, before: Spec | undefined): Batchable | undefined;
  /** Left out if a file never deletes such items. */
  remove?(mesh: Caller, name: string, environment: Environment): Promise<unknown>;
}
