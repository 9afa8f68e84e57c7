import { hash } from "node:crypto";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { ADMINS } from "./contract/index.ts";
import { decrypt, encrypt, readAgeKey } from "./format/age.ts";
import type { BackupModules } from "./modules.ts";
import type { TargetListing } from "./targets/approvals.ts";
import type { CopyTarget } from "./targets/copy-target.ts";
import { openTarget } from "./targets/open-target.ts";
import { ownKey, type TypedKeyComponents } from "./typed-key.ts";

/** The emergency kit and the backup targets, for features that make backups of their own. */
export interface BackupStorage {
  /** Identifies who opens backups now: the kit, by its public key, or the present admins as long as there is none. */
  kitRecipient(): string;
  hasKit(): boolean;
  /** The caller's key to what was encrypted without a kit. It serves as a kit's key. @throws MeshError as `withAuthority` */
  keyOfPassword(password: string, context: CallContext): Promise<string>;
  /** @returns an ASCII-armored age file */
  encrypt(content: Uint8Array, recipient: string): Promise<string>;
  /** @param key as typed from the kit, or `PartRestoreRequest.kitKey`. @throws MeshError INVALID_ARGUMENT if it does not decrypt the file */
  decrypt(file: string, key: string): Promise<Uint8Array>;
  /** All targets, once for each node that lists one. */
  targets(): readonly TargetListing[];
  /** The node that copies to a target now; undefined for an unknown target. */
  nodeOfTarget(target: string): NodeId | undefined;
  /** The node that stands in for a target's keeper; undefined while the keeper is up, or if there is none. */
  standbyFor(target: string, keeper: NodeId): NodeId | undefined;
  /** The members, in the order in which they stand in for a keeper that no signature names. */
  substitutes(): readonly NodeId[];
  /** Connects to one of this node's targets. @throws MeshError NOT_FOUND, UNAVAILABLE, PERMISSION_DENIED */
  openTarget(target: string): Promise<CopyTarget>;
  /** Opens a folder on this node in the same way as a target. */
  openFolder(path: string): Promise<CopyTarget>;
}

export function backupStorage(
  components: Pick<BackupModules, "approvals" | "kit" | "targets" | "targetStore"> & TypedKeyComponents,
): BackupStorage {
  const { approvals, kit, targets } = components;
  const kitRecipient = (): string => {
    const { recipient, recipients } = kit.sealing();
    return recipient === ADMINS ? `${ADMINS} ${hash("sha256", recipients.join())}` : recipient;
  };
  return {
    kitRecipient,
    hasKit: () => kit.recipients().length > 0,
    keyOfPassword: async (password, context) => (await ownKey(components, password, context)).identity,
    async encrypt(content, recipient) {
      if (!recipient.startsWith(ADMINS)) return encrypt(content, [recipient]);
      if (recipient !== kitRecipient())
        throw new MeshError("ABORTED", "The keys for backups have just changed");
      return encrypt(content, kit.sealing().recipients);
    },
    decrypt: async (file, key) => decrypt(file, await readAgeKey(key)),
    targets: () => approvals.listings(),
    nodeOfTarget: (target) => targets.nodeOf(target, approvals.nodesOf(target)),
    standbyFor: (target, keeper) => targets.standbyFor(target, keeper, approvals.nodesOf(target)),
    substitutes: () => components.targetStore.substitutes(),
    openTarget: (target) => targets.open(target),
    openFolder: (place) => openTarget({ kind: "folder", place }),
  };
}
