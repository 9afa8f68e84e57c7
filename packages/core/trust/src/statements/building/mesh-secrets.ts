import { randomBytes } from "node:crypto";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { type BoxContext, sealTo } from "../../crypto/box.ts";
import { fromBase64Url } from "../../crypto/encoding.ts";
import type { Box, Envelope, SigningKey, StatementOf, StatementSigner } from "../statements.ts";
import type { TrustView } from "../view.ts";

export const MESH_SECRET_BYTES = 32;
const KEY_BYTES = 32;

export interface MeshSecret {
  readonly epoch: number;
  readonly secret: Uint8Array;
}

/** The context of the box that holds a mesh secret for one member. */
export function meshSecretContext(node: NodeId, epoch: number): BoxContext {
  return { purpose: "mesh-secret", subject: `mesh-secret/${node} ${epoch}` };
}

/** @param epoch starts at 1 */
export function newMeshSecret(epoch: number): MeshSecret {
  return { epoch, secret: new Uint8Array(randomBytes(MESH_SECRET_BYTES)) };
}

/** Generates the next epoch's secret, to lock out a node that knew the earlier ones. */
export function nextMeshSecret(view: Pick<TrustView, "meshSecrets">): MeshSecret {
  return newMeshSecret(newestEpoch(view) + 1);
}

/** The highest epoch issued to any member, or 0 if there is none. */
export function newestEpoch(view: Pick<TrustView, "meshSecrets">): number {
  let newest = 0;
  for (const { epoch } of view.meshSecrets.values()) newest = Math.max(newest, epoch);
  return newest;
}

/**
 * Seals a mesh secret to each member, which takes 1 ms per member. A member with an invalid box key is skipped, so
 * that it cannot block the others.
 *
 * @param key the authority's key, or that of the sponsor of all these members
 */
export async function meshSecretStatements(
  signer: StatementSigner,
  members: readonly StatementOf<"member">[],
  secret: MeshSecret,
  key: SigningKey,
): Promise<Envelope[]> {
  const envelopes: Envelope[] = [];
  for (const member of members) {
    try {
      envelopes.push(await meshSecretStatement(signer, member, secret, key));
    } catch (error) {
      if (!(error instanceof MeshError) || error.code !== "INVALID_ARGUMENT") throw error;
    }
  }
  return envelopes;
}

/** Issues a secret to one member. @throws MeshError INVALID_ARGUMENT if its box key is invalid */
export async function meshSecretStatement(
  signer: StatementSigner,
  member: StatementOf<"member">,
  secret: MeshSecret,
  key: SigningKey,
): Promise<Envelope> {
  const box = await sealMeshSecret(member, secret);
  return signer.sign({ kind: "mesh-secret", node: member.node, epoch: secret.epoch, box }, [key]);
}

/** Seals a secret to one member. @throws MeshError INVALID_ARGUMENT if its box key is invalid */
export function sealMeshSecret(
  { node, boxKey }: StatementOf<"member">,
  { epoch, secret }: MeshSecret,
): Promise<Box> {
  const publicKey = fromBase64Url(boxKey, KEY_BYTES) ?? new Uint8Array();
  return sealTo(publicKey, secret, meshSecretContext(node, epoch));
}
