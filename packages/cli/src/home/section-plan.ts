import type { MeshError } from "@pi-controller/schema";
import type { FileItem } from "./read-home.ts";
import type { Item } from "./section.ts";

/** An item that the file creates, or changes from `before`. */
export interface Save<Spec extends Item = Item> extends FileItem<Spec> {
  readonly before: Spec | undefined;
  /** Lines for the plan, in place of the fields that differ. */
  readonly details?: readonly string[];
  /** It refers to something that the plan saves, so it is saved last. */
  readonly needsOthers?: true;
  /** Why the user may not make it. */
  readonly refusal?: MeshError;
}

export interface SectionPlan<Spec extends Item = Item> {
  readonly saves: readonly Save<Spec>[];
  readonly deletions: readonly Spec[];
  /** Items of the file that the mesh already has. */
  readonly unchanged: readonly FileItem<Spec>[];
  /** Items of the mesh that are not in the file, and stay. */
  readonly others: readonly Spec[];
  /** How many of those `--prune` would delete. */
  readonly prunable?: number;
  /** Items that differ, but that a file cannot save. */
  readonly skipped?: readonly { readonly sentence: string; readonly isMissing: boolean }[];
}
