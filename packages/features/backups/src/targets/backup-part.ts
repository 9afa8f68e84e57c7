import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import * as z from "zod";
import { type SavedTarget, savedTargetSchema, type TargetRecord, targetsCollection } from "../records.ts";
import type { Approvals } from "./approvals.ts";
import type { TargetStore } from "./target-store.ts";
import type { Targets, TargetsComponents } from "./targets.ts";

export interface TargetsPartComponents extends Pick<TargetsComponents, "documents" | "nodes"> {
  readonly approvals: Pick<Approvals, "has">;
  readonly store: TargetStore;
  readonly targets: Pick<Targets, "all" | "atHome">;
}

/** Saves where backups are copied to, so that the copies go on after a card has died. */
export function targetsBackupPart(components: TargetsPartComponents): BackupPart<SavedTarget[]> {
  const { approvals, documents, nodes, store, targets } = components;
  const toSaved = (records: readonly (TargetRecord & Pick<SavedTarget, "node">)[]): SavedTarget[] =>
    records
      .filter((record) => !store.isObsolete(record))
      .map((record) =>
        savedTargetSchema.parse({
          ...record,
          ...(store.digestOf(record.id) !== undefined && { secretDigest: store.digestOf(record.id) }),
          nodeName: nodes.nameOf(record.node),
          ...(approvals.has(record) && { isApproved: true }),
        }),
      );
  return {
    name: "backup-targets",
    description: "Backup targets",
    schema: z.array(savedTargetSchema),
    secrets: {
      neededBy: (saved) => saved.flatMap(({ secretDigest }) => secretDigest ?? []),
      namesIn: (saved) =>
        saved.flatMap(({ place, secretDigest }) => (secretDigest ? `the backup target ${place}` : [])),
    },

    save() {
      const saved = toSaved(targets.atHome());
      return saved.length === 0 ? undefined : saved;
    },

    ofNode({ id: node }, earlier = []) {
      const saved = nodes.all().includes(node)
        ? toSaved(
            documents
              .node(node)
              .collection(targetsCollection)
              .all()
              .map((record) => ({ ...record, node })),
          )
        : earlier;
      return saved.filter((target) => !store.isObsolete(target));
    },

    async compare(saved, request) {
      const wanted = saved.filter((target) => !needsNewLogin(target, request));
      return (await import("./restoring.ts")).compareTargets(components, wanted, request);
    },

    remarks: (saved, request) => saved.flatMap((target) => remarksOn(target, request)),
  };
}

function remarksOn(target: SavedTarget, request: PartRestoreRequest): string[] {
  const { nodeName, place } = target;
  if (needsNewLogin(target, request))
    return [
      `Change the password or key of the backup target ${place}, which the thief may know. Then add the target again (it was on ${nodeName}).`,
    ];
  if (request.occasion !== "restore") return [];
  return [
    `The old mesh's backups stay in ${place}, but are no longer listed, and do not expire. Delete them there when you like.`,
  ];
}

/** No secret carries over to a mesh with new keys. */
function needsNewLogin({ kind }: SavedTarget, { occasion }: PartRestoreRequest): boolean {
  return occasion === "new-keys" && kind !== "folder";
}
