import * as z from "zod";
import type { MeshContent } from "../format/mesh-content.ts";
import { fromSavedList } from "../migrations/targets.ts";

const savedDrivesSchema = z.object({
  resources: z.array(z.object({ node: z.string(), mountPoint: z.string().optional() })),
  nodeNames: z.record(z.string(), z.string()),
});

/** What a restore needs of the new Pi, and only its owner can do there. */
export function preparationsFor({ parts }: Pick<MeshContent, "parts">): string[] {
  const { data: saved } = savedDrivesSchema.safeParse(fromSavedList(parts["backup-targets"]));
  const drives = saved?.resources.flatMap(({ mountPoint, node }) =>
    mountPoint === undefined
      ? []
      : `If it replaces ${saved.nodeNames[node]}, mount the backup drive at ${mountPoint}.`,
  );
  const apps = "apps" in parts ? ["If it is to run apps, run on it: sudo pi-controller allow-apps"] : [];
  return [...new Set(drives), ...apps];
}
