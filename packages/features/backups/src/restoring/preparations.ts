import type { MeshContent } from "../format/mesh-content.ts";
import { savedTargetSchema } from "../records.ts";

/** What a restore needs of the new Pi, and only its owner can do there. */
export function preparationsFor({ parts }: Pick<MeshContent, "parts">): string[] {
  const targets = savedTargetSchema.array().safeParse(parts["backup-targets"]).data ?? [];
  const drives = targets.flatMap(({ mountPoint, nodeName }) =>
    mountPoint === undefined ? [] : `If it replaces ${nodeName}, mount the backup drive at ${mountPoint}.`,
  );
  const apps = "apps" in parts ? ["If it is to run apps, run on it: sudo pi-controller allow-apps"] : [];
  return [...new Set(drives), ...apps];
}
