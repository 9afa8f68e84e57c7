import { join } from "node:path";
import { firstIntents } from "@pi-controller/access";
import {
  badBackup,
  kitDigest,
  MAX_FORMER_NODES,
  type OpenedBackup,
  openBackup,
  readAgeKey,
  writeRestored,
} from "@pi-controller/backups";
import type { SelfReportSigner } from "@pi-controller/mesh";
import { firstSettings } from "@pi-controller/pins";
import { fieldError, MeshError, type RestoreRequest } from "@pi-controller/schema";
import {
  type createRoot,
  type Envelope,
  type FoundedMesh,
  type NodeKey,
  type PasswordHasher,
  refoundMesh,
  verifySaved,
} from "@pi-controller/trust";
import { RESTORED } from "../../storage/data-directory.ts";
import { signKit } from "./kit-authority.ts";

export interface RestoreMeshComponents {
  readonly nodeKey: NodeKey;
  readonly signer: Pick<SelfReportSigner, "verify">;
  readonly hasher: PasswordHasher;
  readonly createRoot: (meshName: string) => ReturnType<typeof createRoot>;
  /** As of a new mesh: see `SetupComponents`. */
  readonly signFirst: (mesh: FoundedMesh) => Promise<readonly Envelope[]>;
  readonly store: (meshId: string, envelopes: readonly Envelope[]) => Promise<void>;
  readonly now: () => number;
}

export interface RestoreMeshOptions {
  readonly dataDirectory: string;
}

/**
 * Founds a mesh on this node with what a backup has. Nothing is on the disk that counts until all of it was found good.
 *
 * @returns the id of the new mesh
 * @throws MeshError INVALID_ARGUMENT naming `backup`, `key`, `userName`, `password` or `replaces`
 */
export async function restoreMesh(
  components: RestoreMeshComponents,
  request: Omit<RestoreRequest, "code">,
  { dataDirectory }: RestoreMeshOptions,
): Promise<string> {
  const { createRoot, hasher, nodeKey, now, signFirst, store } = components;
  const opened = await openBackup(request.backup, await readAgeKey(request.key));
  const saved = verified(opened, components.signer);
  const { about, content } = opened;
  const replaces = replacedNode(opened, request.replaces);
  const { displayName, name } = about.mesh;
  const root = await createRoot(name);
  try {
    const nowMs = now();
    const { newPassword, password = "", userName } = request;
    const mesh = await refoundMesh(
      { hasher },
      {
        meshName: name,
        meshDisplayName: displayName,
        rootCertificate: root.certificatePem,
        rootKey: root.privateKeyPkcs8,
        node: nodeKey,
        nowMs,
        saved,
        restorer: { userName, password: newPassword ?? password, isNewPassword: newPassword !== undefined },
      },
    );
    try {
      const sign = firstIntents({ ...mesh, nodeKey, nowMs });
      const { kit, schedule } = content.backups;
      await writeRestored(join(dataDirectory, RESTORED), {
        mesh: mesh.meshId,
        from: {
          meshName: displayName ?? name,
          madeAt: about.madeAt,
          nodes: content.nodes.slice(0, MAX_FORMER_NODES).map(({ id }) => id),
        },
        replaces,
        nodes: content.nodes,
        reservations: content.reservations,
        clusters: content.clusters,
        schedule,
        kit: { ...kit, signature: signKit(mesh.authority, kitDigest(kit)) },
        settings: [...firstSettings(content, sign)],
      });
      await store(mesh.meshId, [...mesh.envelopes, ...(await signFirst(mesh))]);
      return mesh.meshId;
    } finally {
      mesh.authority.wipe();
    }
  } finally {
    root.privateKeyPkcs8.fill(0);
  }
}

/**
 * Anybody can encrypt something for the key of a kit: a backup is good when a node of the mesh has signed it.
 *
 * @throws MeshError INVALID_ARGUMENT naming `backup`
 */
function verified(
  { about, content, signature, signed }: OpenedBackup,
  signer: Pick<SelfReportSigner, "verify">,
): ReturnType<typeof verifySaved> {
  if (!signer.verify(about.node, signed, signature))
    throw badBackup("is not signed by the node that made it");
  try {
    return verifySaved(content.statements, about.mesh.id, about.node);
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    throw badBackup(`is not genuine: ${error.message}`, error);
  }
}

/**
 * The node that this machine replaces. It is never guessed: a replacement drives that node's outputs, and a matching
 * name says nothing about the wiring, because all stock Pis have the same one.
 *
 * @throws MeshError INVALID_ARGUMENT naming `replaces`
 */
function replacedNode(
  { content: { nodes } }: OpenedBackup,
  wanted: string | null | undefined,
): string | null {
  const names = nodes.map(({ name }) => name);
  if (wanted === null || wanted === undefined) return null;
  if (names.includes(wanted)) return wanted;
  const message = `must be a node of the backup: ${names.slice(0, 20).join(", ")}`;
  throw fieldError("Cannot restore the mesh: replaces", "replaces", message);
}
