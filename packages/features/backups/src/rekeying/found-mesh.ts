import { X509Certificate } from "node:crypto";
import { firstIntents } from "@pi-controller/access";
import { firstEdit } from "@pi-controller/feature/resources";
import { fieldError, MeshError, type NodeId } from "@pi-controller/schema";
import { savedStatements } from "@pi-controller/trust";
import { type RekeyedMesh, rekeyMesh } from "@pi-controller/trust/rekeying";
import type { BackupSummary, RekeyRequest, RekeyResult } from "../contract/index.ts";
import { type About, sealBackup } from "../format/backup-file.ts";
import { type MeshContent, partsOf, wholeParts } from "../format/mesh-content.ts";
import { newKitKey, pendingKit } from "../kit/changes.ts";
import { kitText } from "../kit/kit-text.ts";
import { signed } from "../kit/records.ts";
import { prepareLostNodes } from "../lost-files.ts";
import { moveFormat, pendingRestoreFormat } from "../pending-restore.ts";
import { MAX_FORMER_NODES } from "../records.ts";
import { rootLabel } from "../root-label.ts";
import { firstSchedule } from "../schedule.ts";
import { chosenSuccessors } from "../successors.ts";
import { itemId, reservationName, type Snapshot, staysBehind } from "./plan.ts";
import { progressFormat, withSteps } from "./progress.ts";
import type { NextMesh } from "./succession.ts";

/** The admin's decisions about a plan. */
export interface Choice extends Pick<RekeyRequest, "leaveOut" | "newPassword" | "nodes"> {
  readonly snapshot: Snapshot;
  readonly admin: { readonly id: string; readonly name: string };
  readonly self: { readonly id: NodeId; readonly name: string };
  readonly mesh: About["mesh"];
  readonly tasks: readonly string[];
  readonly version: string;
  readonly nowMs: number;
}

/** These are part of the new mesh from the start. All others are restored in the admin's name. */
const FOUNDING_KINDS = ["users", "roles", "reservations"];

/** @throws MeshError INVALID_ARGUMENT naming `nodes` or `leaveOut` */
export function checkChoice({ admin, leaveOut, nodes, snapshot: { plan } }: Choice): void {
  const invalid = (field: string, message: string) =>
    fieldError(`Cannot replace the keys: ${field}`, field, message);
  const stranger = nodes.find((node) => !plan.nodes.some(({ id }) => id === node));
  if (stranger !== undefined) throw invalid("nodes", `must be nodes of the plan, which has no ${stranger}`);
  const unknown = leaveOut.find((each) => !plan.items.some(({ id }) => id === each));
  if (unknown !== undefined)
    throw invalid("leaveOut", `must be ids from the plan, such as users/NAME; it has no ${unknown}`);
  if (leaveOut.includes(itemId("users", admin.name)))
    throw invalid("leaveOut", "must not include your own account");
}

/** Writes a mesh with new keys into `next`, together with all that this node needs to fill it. */
export async function foundMesh(next: NextMesh, choice: Choice): Promise<RekeyResult> {
  const { admin, leaveOut, mesh: former, nowMs, self, snapshot } = choice;
  const isKept = (kind: string, name: string) => !leaveOut.includes(itemId(kind, name));
  const root = await next.createRoot(rootLabel(former.name, nowMs));
  try {
    const mesh = await rekeyMesh(next, {
      meshName: former.name,
      meshDisplayName: former.displayName,
      timeZone: former.timeZone,
      rootCertificate: root.certificatePem,
      rootKey: root.privateKeyPkcs8,
      node: next.nodeKey,
      nowMs,
      former: { meshId: former.id, authority: next.formerAuthority },
      users: [...snapshot.view.users.values()]
        .filter(({ name }) => isKept("users", name))
        .map((user) => ({ ...user, roles: user.roles.filter((role) => isKept("roles", role)) })),
      roles: [...snapshot.view.roles.values()].filter(({ name }) => isKept("roles", name)),
      admin: { id: admin.id, password: choice.newPassword },
      followers: snapshot.plan.nodes.filter(({ id }) => id !== self.id && choice.nodes.includes(id)),
    });
    try {
      const kit = await writeContent(next, choice, mesh);
      await writeProgress(next, choice, mesh.meshId);
      const move = { mesh: mesh.meshId, formerNode: self.id, name: self.name, stop: next.activeStop() };
      await next.state.open("move", moveFormat).set(move);
      await next.store(mesh.meshId, [...mesh.envelopes, ...(await next.signFirst(mesh))]);
      const rootFingerprint = new X509Certificate(root.certificatePem).fingerprint256;
      const passwords = [...mesh.passwords];
      return { meshId: mesh.meshId, rootCertificate: root.certificatePem, rootFingerprint, kit, passwords };
    } finally {
      mesh.authority.wipe();
    }
  } finally {
    root.privateKeyPkcs8.fill(0);
  }
}

/**
 * Prepares the restore of the content, and the new mesh's first backup, which keeps it safe if this node dies. That backup
 * has the new statements, so that restoring it brings back no old password.
 *
 * @returns the new emergency kit
 */
async function writeContent(next: NextMesh, choice: Choice, mesh: RekeyedMesh): Promise<string> {
  const { admin, leaveOut, nowMs, self, snapshot, version } = choice;
  const key = await newKitKey();
  const madeAt = new Date(nowMs).toISOString();
  const kit = { recipient: key.recipient, createdAt: madeAt, createdBy: admin.name };
  const { schedule } = snapshot.content.backups;
  const content: MeshContent = {
    ...snapshot.content,
    statements: [...savedStatements({ envelopes: () => mesh.envelopes })],
    reservations: snapshot.content.reservations.filter(
      (each) => !leaveOut.includes(itemId("reservations", reservationName(snapshot.content, each))),
    ),
    // These copies are sealed to the former kit.
    secrets: [],
    backups: { kit, schedule, leftOut: [...leaveOut] },
  };
  const summary: BackupSummary = {
    users: [admin.name, ...mesh.passwords.map(({ userName }) => userName)],
    quotas: content.quotas.map(({ namespace }) => namespace),
    nodes: content.nodes.map(({ name }) => name),
    reservations: content.reservations.length,
    clusters: content.clusters.map(({ id }) => String(id)),
  };
  const { nodeKey } = next;
  const about = { version, madeAt, node: nodeKey.node, mesh: { ...choice.mesh, id: mesh.meshId }, summary };
  const file = await sealBackup(about, content, {
    recipients: [key.recipient],
    sign: (bytes) => nodeKey.sign(bytes),
  });
  const sign = firstIntents({ ...mesh, nodeKey, nowMs });
  const founder = { node: nodeKey.node, nowMs, sign, userName: admin.name };
  const pins = next.preparePins(content, founder);
  if (pins === undefined) throw new MeshError("DATA_LOSS", "A reservation or quota of this mesh is invalid");
  const { settings } = wholeParts({ settings: pins.settings }, leaveOut);
  await next.state.open("restored", pendingRestoreFormat).set({
    mesh: mesh.meshId,
    from: {
      meshName: about.mesh.displayName ?? about.mesh.name,
      madeAt,
      nodes: content.nodes.slice(0, MAX_FORMER_NODES).map(({ id }) => id),
      rekeyingNode: self.name,
    },
    replaces: null,
    successor: firstEdit(chosenSuccessors, { name: self.name, node: nodeKey.node }, founder),
    lost: prepareLostNodes(content, pins.reservations, mesh.authority),
    settings: settings === undefined ? [] : pins.settings,
    clusters: content.clusters,
    parts: { machines: content.nodes },
    schedule: firstSchedule(schedule, founder),
    // The former kit may be stolen, so backups use this one at once. It gets the authority when it is confirmed.
    kit: signed("backup kit", kit, mesh.authority),
    pendingKit: pendingKit({ kit, replaces: null, isExtraRecipient: false }, key, mesh.authority),
    source: { file, by: admin.name, madeAt, recipient: key.recipient, summary },
  });
  return kitText({ ...kit, mesh: about.mesh, key: key.identity });
}

async function writeProgress(next: NextMesh, choice: Choice, meshId: string): Promise<void> {
  const { leaveOut, nodes, nowMs, self, snapshot, tasks } = choice;
  const former = snapshot.plan.nodes.map(({ id, name }) => ({
    id,
    name,
    isChosen: id === self.id || nodes.includes(id),
  }));
  const moving = former.filter(({ isChosen }) => isChosen).map(({ name }) => name);
  const remaining = snapshot.plan.items
    .filter(({ id, kind }) => !leaveOut.includes(id) && !FOUNDING_KINDS.includes(kind))
    .filter((item) => !staysBehind(item, moving))
    .map((item) => ({ ...item, problem: null }));
  const progress = {
    startedAt: new Date(nowMs).toISOString(),
    nodes: former,
    remaining,
    parts: partsOf(snapshot.content),
    suspended: snapshot.content.suspended,
    tasks: [...tasks],
  };
  await next.state.open("rekeying", progressFormat).set(meshId, withSteps(progress, []));
}
