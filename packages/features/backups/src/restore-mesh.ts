import { hash } from "node:crypto";
import { firstIntents } from "@pi-controller/access";
import type { Founder } from "@pi-controller/feature/resources";
import { firstEdit } from "@pi-controller/feature/resources";
import {
  type BackupPreview,
  type BackupPreviewRequest,
  fieldError,
  MeshError,
  type RestoreRequest,
} from "@pi-controller/schema";
import {
  type AuthorityKey,
  type CertificateNames,
  type createRoot,
  type Envelope,
  type FoundedMesh,
  inheritedNames,
  type NodeKey,
  type PasswordHasher,
  refoundMesh,
  verifySaved,
} from "@pi-controller/trust";
import { ADMINS, opensWithPassword } from "./contract/index.ts";
import { type AgeKey, badBackup, readAgeKey } from "./format/age.ts";
import { type NodeSigner, type OpenedBackup, openBackup, requireSigned } from "./format/backup-file.ts";
import { type MeshContent, peersOf } from "./format/mesh-content.ts";
import { keyFromPassword } from "./format/password-stanzas.ts";
import { confirmedKit, endingHashOf } from "./kit/changes.ts";
import { signed } from "./kit/records.ts";
import { accessNote, lapsedNotes, restoreNotes } from "./kit/restore-notes.ts";
import { openRoot, sealRoot } from "./kit/sealed-root.ts";
import { prepareLostNodes } from "./lost-files.ts";
import { type PendingRestore, pendingRestoreFormat } from "./pending-restore.ts";
import { MAX_FORMER_NODES } from "./records.ts";
import { layersOf, restoreContentFormat } from "./restoring/content.ts";
import { preparationsFor } from "./restoring/preparations.ts";
import { restoreToken } from "./restoring/token.ts";
import { rootLabel } from "./root-label.ts";
import { firstSchedule } from "./schedule.ts";
import type { BackupsState } from "./state.ts";
import { chosenSuccessors } from "./successors.ts";

export interface RestoreMeshComponents {
  readonly nodeKey: NodeKey;
  readonly signer: Pick<NodeSigner, "verify">;
  readonly hasher: PasswordHasher;
  readonly createRoot: (meshName: string) => ReturnType<typeof createRoot>;
  /** Signs the further statements that every new mesh starts with. See `SetupComponents`. */
  readonly signFirst: (mesh: FoundedMesh, inherited?: CertificateNames) => Promise<readonly Envelope[]>;
  /** Creates the trust store, which makes this node a member. */
  readonly store: (meshId: string, envelopes: readonly Envelope[]) => Promise<void>;
  /** Validates the pin data, and has the restoring admin sign its settings. @returns undefined if the data is invalid */
  readonly preparePins: (
    content: MeshContent,
    founder: Founder,
  ) => (Pick<MeshContent, "reservations"> & Pick<PendingRestore, "settings">) | undefined;
  /** The state files in the data directory of the new member. */
  readonly state: BackupsState;
  readonly now: () => number;
}

/**
 * Founds a mesh from a backup, on a node that is not set up yet. Nothing takes effect until the whole backup has been
 * verified. `RestoreFinisher` restores the rest once the node runs as a member.
 *
 * @returns the id of the new mesh, and the key that has opened the backup
 * @throws MeshError INVALID_ARGUMENT naming `backup`, `key`, `userName`, `password` or `replaces`
 */
export async function restoreMesh(
  components: RestoreMeshComponents,
  request: Omit<RestoreRequest, "code">,
): Promise<{ readonly meshId: string; readonly kitKey: string }> {
  const { createRoot, hasher, nodeKey, now, preparePins, signFirst, state, store } = components;
  const key = await keyFor(hasher, request);
  const opened = await openBackup(request.backup, key);
  const saved = verifyStatements(opened, components.signer);
  const { about, content } = opened;
  const { kit } = content.backups;
  const replaces = replacedNode(opened, request.replaces);
  const { displayName, name, timeZone } = about.mesh;
  // Browsers cannot learn that a stolen card's CA has ended, so a theft needs a new root.
  const kept = request.stolen
    ? undefined
    : await openRoot(content.backups, saved.view, { key, nowMs: now() });
  const root = kept ?? (await createRoot(rootLabel(name, now())));
  const roots = { rootCertificate: root.certificatePem, rootReplacement: undefined };
  const replaced = content.nodes.find((node) => node.name === replaces);
  try {
    const nowMs = now();
    const { newPassword, password = "", userName } = request;
    const mesh = await refoundMesh(
      { hasher },
      {
        meshName: name,
        meshDisplayName: displayName,
        timeZone,
        rootCertificate: root.certificatePem,
        rootKey: root.privateKeyPkcs8,
        node: nodeKey,
        nowMs,
        saved,
        stolen: request.stolen,
        restorer: { userName, password: newPassword ?? password, isNewPassword: newPassword !== undefined },
      },
    );
    try {
      const sign = firstIntents({ ...mesh, nodeKey, nowMs });
      const founder = { node: nodeKey.node, nowMs, sign, userName };
      const pins = preparePins(content, founder);
      if (pins === undefined) throw badBackup("is damaged");
      const { envelope, token } = restoreToken(mesh.admin, nodeKey.node, nowMs);
      const source = { sha256: hash("sha256", request.backup), stolen: request.stolen === true };
      await state.open("restoreContent", restoreContentFormat).set({
        mesh: mesh.meshId,
        source: signed("restore source", source, mesh.authority),
        layers: await layersOf(opened, key),
        remarks: [
          ...restoreNotes({ view: saved.view, isRootKept: kept !== undefined, request, nowMs }),
          accessNote(saved.view, about.madeAt),
          ...opened.remarks,
          "Keep the old cards switched off, and erase them only once your apps' data is back. An old card still runs the old mesh, which operates the same MQTT devices and sends the same alerts.",
          ...lapsedNotes(content.lapsed),
        ],
        token,
      });
      await state.open("restored", pendingRestoreFormat).set({
        mesh: mesh.meshId,
        from: {
          meshName: displayName ?? name,
          madeAt: about.madeAt,
          nodes: content.nodes.slice(0, MAX_FORMER_NODES).map(({ id }) => id),
          ...(source.stolen && { isAfterTheft: true }),
        },
        replaces,
        successor: replaces && firstEdit(chosenSuccessors, { name: replaces, node: nodeKey.node }, founder),
        lost: prepareLostNodes(content, pins.reservations, mesh.authority),
        settings: pins.settings,
        clusters: content.clusters,
        schedule: firstSchedule(content.backups.schedule, founder),
        ...(await restoredKit(content.backups, { key, nowMs }, mesh.authority)),
        sealedRoot: kit && (await sealRoot(roots, [key.recipient], mesh.authority)),
        source: {
          file: request.backup,
          by: userName,
          madeAt: about.madeAt,
          recipient: kit === undefined ? ADMINS : key.recipient,
          summary: about.summary,
        },
      });
      const certificate = await signFirst(mesh, replaced && inheritedNames(saved.view, replaced));
      await store(mesh.meshId, [...mesh.envelopes, envelope, ...certificate]);
      return { meshId: mesh.meshId, kitKey: key.identity };
    } catch (error) {
      await eraseDecryptedBackup(state);
      throw error;
    } finally {
      mesh.authority.wipe();
    }
  } finally {
    root.privateKeyPkcs8.fill(0);
  }
}

/** @throws MeshError INVALID_ARGUMENT naming `key`, `password` or `backup` */
async function keyFor(
  hasher: PasswordHasher,
  { backup, key, password }: Omit<BackupPreviewRequest, "code">,
): Promise<AgeKey> {
  const hasKit = !opensWithPassword(backup);
  if (!hasKit && password !== undefined) return keyFromPassword(hasher, backup, password);
  // Without a kit, that is the key of a trial restore.
  if (key !== undefined) return readAgeKey(key);
  if (hasKit) throw fieldError("Cannot open the backup: key", "key", "enter the key of the emergency kit");
  const message =
    "is needed: this backup was made without an emergency kit, so only an admin's password opens it";
  throw fieldError("Cannot open the backup: password", "password", message);
}

/** Erases the secrets that a founding leaves on the card if it fails, or is killed. */
export async function eraseDecryptedBackup(state: BackupsState): Promise<void> {
  await state.open("restoreContent", restoreContentFormat).set(undefined);
}

/** Says which mesh and nodes a backup has, so that its owner can choose. @throws MeshError as `keyFor` */
export async function previewBackup(
  { hasher, signer }: Pick<RestoreMeshComponents, "hasher" | "signer">,
  request: Omit<BackupPreviewRequest, "code">,
): Promise<BackupPreview> {
  const opened = await openBackup(request.backup, await keyFor(hasher, request));
  requireSigned(opened, signer);
  const { about, content } = opened;
  return {
    meshName: about.mesh.displayName ?? about.mesh.name,
    madeAt: about.madeAt,
    nodes: peersOf(content).map(({ displayName, model, name }) => ({ name, displayName, model })),
    preparations: preparationsFor(content),
  };
}

/** The kit that opened the backup becomes the new mesh's kit. Its owner has just shown that they have it. */
async function restoredKit(
  saved: MeshContent["backups"],
  { key: { identity, recipient }, nowMs }: { readonly key: AgeKey; readonly nowMs: number },
  authority: AuthorityKey,
): Promise<Pick<PendingRestore, "confirmedKit" | "kit">> {
  if (saved.kit === undefined) return {};
  const kit = signed("backup kit", { ...saved.kit, recipient }, authority);
  if (saved.isKitConfirmed !== true) return { kit };
  const fields = {
    kit,
    endingHash: endingHashOf(identity),
    checkedAt: new Date(nowMs).toISOString(),
    retired: [],
  };
  return { kit, confirmedKit: await confirmedKit(fields, authority) };
}

/** @throws MeshError INVALID_ARGUMENT naming `backup`, unless a member of the saved mesh has signed it */
function verifyStatements(
  backup: OpenedBackup,
  signer: Pick<NodeSigner, "verify">,
): ReturnType<typeof verifySaved> {
  requireSigned(backup, signer);
  const { about, content } = backup;
  try {
    return verifySaved(content.statements, about.mesh.id, about.node);
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    throw badBackup(`failed verification: ${error.message}`, error);
  }
}

/**
 * The node that this machine replaces. It is never guessed: a replacement drives that node's outputs, and a matching
 * name says nothing about the wiring, because all stock Pis have the same one.
 *
 * @throws MeshError INVALID_ARGUMENT naming `replaces`
 */
function replacedNode({ content }: OpenedBackup, wanted: string | null | undefined): string | null {
  const names = peersOf(content).map(({ name }) => name);
  if (wanted === null || wanted === undefined) return null;
  if (names.includes(wanted)) return wanted;
  const message = `must be one of the nodes in the backup: ${names.slice(0, 20).join(", ")}`;
  throw fieldError("Cannot restore the mesh: replaces", "replaces", message);
}
