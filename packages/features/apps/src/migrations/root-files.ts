// Release 0.2.0 wrote fewer fields into root's files. An app keeps such a file until its next deployment.
import type { MountLayout } from "../root/inputs.ts";
import type { KeptData, KeptSummary } from "../root/kept.ts";
import type { Hooks } from "../root/results.ts";

/** The fields that an installation may lack. */
export interface ComposeFacts {
  readonly layout?: MountLayout;
  readonly hooks?: Hooks;
  /** The services whose restart policy says that they never finish. */
  readonly permanentServices?: readonly string[];
}

/** By the digest of the revision. Compose takes a second to work one out. */
const derivedLayouts = new Map<string, MountLayout>();

export async function installedLayout(
  { digest, layout }: ComposeFacts & { readonly digest: string },
  derive: () => Promise<MountLayout>,
): Promise<MountLayout> {
  if (layout !== undefined) return layout;
  const derived = derivedLayouts.get(digest) ?? (await derive());
  derivedLayouts.set(digest, derived);
  return derived;
}

/** Kept data may have only its summary. */
export type StoredKept = KeptSummary & Partial<KeptData>;

export async function decodeKept(
  stored: StoredKept,
  findParts: () => Promise<KeptData["parts"]>,
): Promise<KeptData> {
  return { isLocal: false, untouched: [], lost: [], ...stored, parts: stored.parts ?? (await findParts()) };
}
