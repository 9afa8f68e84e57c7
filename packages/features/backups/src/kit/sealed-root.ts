// Backups carry the key of the root certificate, so that devices trust a restored mesh. Only a kit opens the key: no node may have
// it, not even the one that tests a backup.
import { createPrivateKey } from "node:crypto";
import type { WritableDocument } from "@pi-controller/document";
import {
  type AuthorityKey,
  type createRoot,
  isConstrained,
  readCertificate,
  rootIssuer,
  type Trust,
  type TrustView,
} from "@pi-controller/trust";
import type { EmergencyKit } from "../emergency-kit.ts";
import { type AgeKey, decrypt, encrypt } from "../format/age.ts";
import type { MeshContent } from "../format/mesh-content.ts";
import { MESH } from "../records.ts";
import { type SealedRoot, sealedRootCollection, signed } from "./records.ts";

export interface SealRootComponents {
  readonly kit: EmergencyKit;
  readonly mesh: WritableDocument;
  readonly trust: Pick<Trust, "view">;
}

/**
 * Encrypts the key of the newest root for these kits.
 *
 * @returns undefined for a root without name constraints, whose key could imitate any site on the internet
 */
export async function sealRoot(
  roots: Parameters<typeof rootIssuer>[0],
  recipients: readonly string[],
  authority: AuthorityKey,
): Promise<SealedRoot | undefined> {
  const { rootCertificate: certificate } = roots;
  if (!isConstrained(certificate)) return undefined;
  const secret = rootIssuer(roots, authority).privateKey.export({ type: "pkcs8", format: "der" });
  try {
    const sealedKey = await encrypt(secret, recipients);
    return signed("sealed root", { certificate, recipients: [...recipients], sealedKey }, authority);
  } finally {
    secret.fill(0);
  }
}

/** Seals the newest root for the kits that backups use now. @throws MeshError as `Collection.put` */
export async function resealRoot(
  { kit, mesh, trust }: SealRootComponents,
  authority: AuthorityKey,
): Promise<void> {
  const recipients = kit.recipients();
  const record = await sealRoot(trust.view, recipients, authority);
  // A kit that was created meanwhile has brought its own record.
  if (record !== undefined && recipients.join() === kit.recipients().join())
    await mesh.collection(sealedRootCollection).put(MESH, record);
}

/**
 * Opens the root in a backup. The caller must wipe its key.
 *
 * @param view the backup's verified statements, which say what the root was
 * @returns undefined if the mesh needs a new root: the backup has no key for this root and kit, or the root has expired
 * @throws MeshError INVALID_ARGUMENT naming `backup` if the sealed key is damaged
 */
export async function openRoot(
  { root }: Pick<MeshContent["backups"], "root">,
  { rootCertificate }: Pick<TrustView, "rootCertificate">,
  { key, nowMs }: { readonly key: AgeKey; readonly nowMs: number },
): Promise<Awaited<ReturnType<typeof createRoot>> | undefined> {
  if (!root?.recipients.includes(key.recipient)) return undefined;
  const { notAfterMs, parsed } = readCertificate(rootCertificate);
  if (nowMs >= notAfterMs) return undefined;
  const secret = await decrypt(root.sealedKey, key);
  try {
    const privateKey = createPrivateKey({ key: Buffer.from(secret), format: "der", type: "pkcs8" });
    if (!parsed.checkPrivateKey(privateKey)) return undefined;
    return { certificatePem: rootCertificate, privateKeyPkcs8: new Uint8Array(secret) };
  } finally {
    secret.fill(0);
  }
}
