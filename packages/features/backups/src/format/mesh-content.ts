import { isRegisteredMachine, savedNodeSchema } from "@pi-controller/feature/backup";
import { sealedCopySchema } from "@pi-controller/feature/secrets";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { backupScheduleSchema, kitViewSchema } from "../contract/backup.ts";
import { withoutRetiredParts } from "../migrations/retired-parts.ts";

/** The fields by which a lost node's reservations are listed. The pins feature defines and validates the others. */
const savedReservationSchema = z.looseObject({
  node: nodeIdSchema,
  resource: z.string().max(64),
  name: z.string().nullish(),
});

/** The data of backup parts, by the part's name. */
export const savedPartsSchema = z.record(z.string(), z.unknown());
export type SavedParts = z.infer<typeof savedPartsSchema>;

/** By part, the objects that did not run because they were up for review. They become `PartRestoreRequest.suspects`. */
export const suspendedSchema = z.record(z.string(), z.array(z.string()));
export type Suspended = z.infer<typeof suspendedSchema>;

/** The layout of `mesh.json`. The five parts that founding a mesh needs have their own fields, and all others go into `parts`. */
export const meshContentSchema = z.object({
  /** Users, roles and API tokens, each as it was signed. */
  statements: z.array(z.unknown()),
  quotas: z.array(z.looseObject({ namespace: z.string() })),
  policy: z.looseObject({}),
  nodes: z.array(savedNodeSchema),
  reservations: z.array(savedReservationSchema),
  clusters: z.array(z.record(z.string(), z.unknown())),
  parts: savedPartsSchema,
  /** The secrets that the parts refer to. */
  secrets: z.array(sealedCopySchema),
  suspended: suspendedSchema,
  /** The descriptions of the records that stayed in effect although they were up for review. */
  lapsed: z.array(z.string()),
  backups: z.object({
    kit: kitViewSchema.optional(),
    /** Without a kit, the public keys of the admins whose passwords open the backup. */
    admins: z.array(z.string()).exactOptional(),
    schedule: backupScheduleSchema,
    /** Whether the kit can reset a password. */
    isKitConfirmed: z.boolean().exactOptional(),
    /** The key of the root certificate, as an age file for these kits. */
    root: z.object({ recipients: z.array(z.string()), sealedKey: z.string() }).optional(),
    /** The public key of the trial restore, which opens the backup but not `secrets`. */
    trialRecipient: z.string().exactOptional(),
    /**
     * Only in the first backup after new keys, whose parts are those of the mesh that was stolen from: the objects that the admin
     * did not vouch for, such as `jobs/miner`.
     */
    leftOut: z.array(z.string()).exactOptional(),
  }),
});
export type MeshContent = z.infer<typeof meshContentSchema>;

const savedSettingsSchema = z.record(z.string(), z.object({ resources: z.array(z.unknown()) }).optional());

/** Lays out the saved parts for `mesh.json`. The inverse of `partsOf`. */
export function contentOf(saved: SavedParts, backups: MeshContent["backups"]): MeshContent {
  const { users = [], settings, machines: nodes = [], reservations = [], clusters = [], ...parts } = saved;
  const kinds = savedSettingsSchema.parse(settings ?? {});
  const quotas = kinds["quotas"]?.resources ?? [];
  const [policy = {}] = kinds["policy"]?.resources ?? [];
  const content = { statements: users, quotas, policy, nodes, reservations, clusters, parts, backups };
  // Not parsed: one invalid record must not prevent a backup. The trial restore finds and reports it.
  return { ...content, secrets: [], suspended: {}, lapsed: [] } as MeshContent;
}

export function partsOf(content: MeshContent): SavedParts {
  const { clusters, nodes, parts, policy, quotas, reservations, statements } = content;
  return {
    ...withoutRetiredParts(parts),
    users: statements,
    settings: { quotas: { resources: quotas }, policy: { resources: [policy] } },
    machines: nodes,
    reservations,
    clusters,
  };
}

/** The nodes that a Pi has to replace. The others come back by themselves. */
export function peersOf({ nodes }: MeshContent): MeshContent["nodes"] {
  return nodes.filter((node) => !isRegisteredMachine(node));
}

/** The parts of which no object is left out. `BackupPart.restore` cannot skip one, so the others have to wait for `compare`. */
export function wholeParts(parts: SavedParts, leftOut: readonly string[] = []): SavedParts {
  const isWhole = (part: string): boolean => !leftOut.some((id) => id.startsWith(`${part}/`));
  return Object.fromEntries(Object.entries(parts).filter(([name]) => isWhole(name)));
}
