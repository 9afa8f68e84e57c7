// Produces `PartRestoreRequest.secrets`. A copy that does not open is skipped: its part reports the secret as missing.
import { keyOfCopy, type OpenedSecret, type SealedCopy } from "@pi-controller/feature/secrets";
import { nextTurn } from "@pi-controller/runtime/turns";
import { MeshError } from "@pi-controller/schema";
import type { AuthorityKey } from "@pi-controller/trust";
import { openAsAuthority } from "@pi-controller/trust/authority-box";
import { unseal } from "@pi-controller/trust/crypto";
import { type AgeKey, decrypt } from "../format/age.ts";
import type { MeshContent } from "../format/mesh-content.ts";

/** Opens a backup's secrets with the key that has opened the backup. A trial's key only lists those that the kit would open. */
export async function openWithKit(
  { backups, secrets }: Pick<MeshContent, "backups" | "secrets">,
  key: AgeKey,
): Promise<OpenedSecret[]> {
  const sealedTo = (...recipients: string[]) =>
    secrets.filter(({ kits }) => recipients.some((recipient) => kits.includes(recipient)));
  if (key.recipient === backups.trialRecipient) {
    const { admins = [], kit } = backups;
    const copies = kit === undefined ? sealedTo(...admins) : sealedTo(kit.recipient);
    return copies.map(({ digest, piece }) => ({ digest, piece, content: null }));
  }
  return openAll(sealedTo(key.recipient), ({ keyForKits }) => decrypt(keyForKits ?? "", key));
}

/** Opens copies without the kit, in the mesh in which they were sealed. */
export function openWithAuthority(
  copies: readonly SealedCopy[],
  { seed }: Pick<AuthorityKey, "seed">,
): Promise<OpenedSecret[]> {
  return openAll(copies, (copy) => openAsAuthority(seed, copy.keyForAuthority, keyOfCopy(copy)));
}

async function openAll(
  copies: readonly SealedCopy[],
  unwrapKey: (copy: SealedCopy) => Promise<Uint8Array>,
): Promise<OpenedSecret[]> {
  // Most secrets have several holders.
  const distinct = new Map<string, OpenedSecret>();
  for (const copy of copies) {
    try {
      const key = await unwrapKey(copy);
      if (key.byteLength !== 32) continue;
      const content = Buffer.from(unseal(key, copy.content, keyOfCopy(copy))).toString("base64");
      distinct.set(`${keyOfCopy(copy)} ${content}`, { digest: copy.digest, piece: copy.piece, content });
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
    }
    await nextTurn();
  }
  return [...distinct.values()];
}
