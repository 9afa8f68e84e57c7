// What the backups of a half-restored mesh hold besides the mesh itself.
import { readFile } from "node:fs/promises";
import type { ReadonlyDocument } from "@pi-controller/document";
import { type BackupPart, savedNodeSchema } from "@pi-controller/feature/backup";
import * as z from "zod";
import type { Directory } from "../directory.ts";
import { MAX_BACKUP_CHARACTERS } from "../format/backup-file.ts";
import type { MeshContent } from "../format/mesh-content.ts";
import type { LostNodes } from "../lost-nodes.ts";
import { type RestoreProgress, unfinishedRestore } from "../records.ts";

export const UNRESTORED = "unrestored";
const FETCH_TIMEOUT_MS = 30_000;
/** Leaves room for the mesh's own data. */
const MAX_INNER_BYTES = MAX_BACKUP_CHARACTERS / 4;

export const unrestoredSchema = z.object({
  steps: z.array(z.object({ id: z.string(), title: z.string() })),
  /** The backup that has the objects of those steps, still encrypted. Missing if it was too large or out of reach. */
  file: z.string().optional(),
});

interface Components {
  readonly mesh: ReadonlyDocument;
  readonly directory: Pick<Directory, "all" | "pathOf">;
  readonly isGenuine: (source: RestoreProgress["source"]) => boolean;
}

/** Saves what a restore has not brought back yet, so that the newest backup is always the one to restore. */
export function unrestoredPart({
  directory,
  isGenuine,
  mesh,
}: Components): BackupPart<z.infer<typeof unrestoredSchema>> {
  return {
    name: UNRESTORED,
    description: "What an unfinished restore has not brought back yet",
    schema: unrestoredSchema,
    async save() {
      const progress = unfinishedRestore(mesh);
      if (progress === undefined || !isGenuine(progress.source)) return undefined;
      const steps = progress.remaining.map(({ id, title }) => ({ id, title }));
      const source = directory.all().find(({ sha256 }) => sha256 === progress.source.sha256);
      if (source === undefined || source.bytes > MAX_INNER_BYTES) return { steps };
      // A backup without the file is better than none.
      const path = await directory
        .pathOf(source.id, AbortSignal.timeout(FETCH_TIMEOUT_MS))
        .catch(() => undefined);
      return path === undefined ? { steps } : { steps, file: await readFile(path, "utf8") };
    },
  };
}

/**
 * Adds the nodes that still wait for a machine, with their reservations and devices. Otherwise the backups of a half-restored mesh
 * would push out the last ones that have those.
 */
export async function withLostNodes(
  content: MeshContent,
  lostNodes: Pick<LostNodes, "all" | "partsOf">,
): Promise<MeshContent> {
  const all = lostNodes.all();
  const nodes = all.filter(({ name }) => !content.nodes.some((node) => node.name === name));
  // A backup without a file's objects is better than none.
  const files = (await Promise.all(all.map((each) => lostNodes.partsOf(each).catch(() => [])))).flat();
  const reservations = files
    .flatMap((parts) => parts.reservations as MeshContent["reservations"])
    .filter(({ node }) => nodes.some(({ id }) => id === node));
  const present = (content.parts["devices"] ?? []) as readonly { readonly name: string }[];
  const devices = files
    .flatMap((parts) => parts.devices)
    .filter((device) => !present.some(({ name }) => name === device["name"]));
  return {
    ...content,
    nodes: [...content.nodes, ...nodes.map((node) => savedNodeSchema.parse(node))],
    reservations: [...content.reservations, ...reservations],
    parts: { ...content.parts, ...(devices.length > 0 && { devices: [...present, ...devices] }) },
  };
}
