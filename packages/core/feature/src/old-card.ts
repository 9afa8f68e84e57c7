// How a feature takes part when its node starts from an old copy of its card.
import { type CollectionDefinition, defineCollection } from "@pi-controller/document";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";

/**
 * Another node's copy of this node's document, with changes that the card lacks. Any member can make one up, so it may only
 * switch things off.
 */
export interface NewerCopy {
  /** Skips records that fail the schema. @param collection must be among the `collections` of an `OldCardPart` */
  all<T extends object>(collection: CollectionDefinition<T>): readonly T[];
}

/**
 * What a feature does about an old card. The `apply` methods may be called before its services start. They must take effect
 * before anything is driven, leave alone what users have changed in this run, and resolve once a restart cannot undo them. After
 * a rejection or a crash they are called again.
 */
export interface OldCardPart {
  /** Stored on the card, so it must never change. */
  readonly name: string;
  /** The collections of this node's document that it needs from a newer copy. */
  readonly collections?: readonly { readonly name: string }[];
  /** Stops whatever the card and the copy disagree on. A still newer copy may follow. */
  applyNewerCopy?(copy: NewerCopy): Promise<void>;
  /** Called if `MeshContext.isCardChanged` is set. */
  applyChangedCard?(): Promise<void>;
  /** Forgets what it has kept from the copy. It must switch nothing on. */
  dismiss?(): Promise<void>;
}

/** The newer copy that this node keeps until a user dismisses it. */
export interface KeptCopy {
  readonly copy: NewerCopy | undefined;
  /** Forgets the copy, and withdraws the notice. @throws MeshError if that cannot be stored */
  dismiss(): Promise<void>;
}

/** In a node's own document, under `OLD_CARD_NOTICE`, for as long as it keeps a newer copy. */
export const oldCardNotices = defineCollection({
  name: "old-card",
  backup: { omitted: "transient" },
  schema: z.object({ foundAt: timestampSchema }),
});
export const OLD_CARD_NOTICE = "notice";
