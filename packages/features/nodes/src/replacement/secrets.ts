// The secrets of the objects that move. Their sealed copies open only with an admin's password.

import type { OpenedSecret } from "@pi-controller/feature/secrets";
import { type NodeId, sha256Schema } from "@pi-controller/schema";
import * as z from "zod";
import type { SealedCopiesPort, SealedCopy } from "./ports.ts";

export const sealedCopySchema: z.ZodType<SealedCopy> = z.looseObject({
  digest: sha256Schema,
  piece: z.int().nonnegative().optional(),
});

/** The copies of these secrets in the documents of the nodes. */
export function copiesAt(
  port: SealedCopiesPort,
  nodes: readonly NodeId[],
  digests: readonly string[],
): SealedCopy[] {
  return nodes.flatMap((node) => port.copiesAt(node)).filter(({ digest }) => digests.includes(digest));
}

/** Checking a password takes a Pi seconds, so a further attempt with the same copies gets the earlier result. */
export function openingOnce(port: SealedCopiesPort): SealedCopiesPort["open"] {
  let last: { readonly text: string; readonly secrets: readonly OpenedSecret[] } | undefined;
  return async (copies, password, call) => {
    const text = JSON.stringify(copies);
    if (last?.text !== text) last = { text, secrets: await port.open(copies, password, call) };
    return last.secrets;
  };
}

/** Tells a part which secrets exist, as in a trial restore. No task that was listed with these may run: it would store placeholders. */
export function unopened(copies: readonly SealedCopy[]): OpenedSecret[] {
  return copies.map(({ digest, piece }) => ({ digest, piece, content: null }));
}
