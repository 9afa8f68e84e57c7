// Release 0.2.0 wrote fewer fields into root's files. An app keeps such a file until its next deployment.
import type { Part } from "../root/app-data.ts";
import type { MountLayout } from "../root/inputs.ts";
import type { Installation } from "../root/results.ts";

/** By the digest of the revision. Compose takes a second to work one out. */
const derivedLayouts = new Map<string, MountLayout>();

export async function installedLayout(
  { digest, layout }: Pick<Installation, "digest" | "layout">,
  derive: () => Promise<MountLayout>,
): Promise<MountLayout> {
  if (layout !== undefined) return layout;
  const derived = derivedLayouts.get(digest) ?? (await derive());
  derivedLayouts.set(digest, derived);
  return derived;
}

/** Kept data may have only its summary. Its parts are then the folders beside that. */
export async function decodeKept<Stored extends { readonly parts?: readonly Part[] }>(
  stored: Stored,
  findParts: () => Promise<readonly Part[]>,
) {
  return { isLocal: false, untouched: [], lost: [], ...stored, parts: stored.parts ?? (await findParts()) };
}
