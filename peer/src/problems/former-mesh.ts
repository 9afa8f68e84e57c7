// Loaded only in a mesh that was restored. An old card knows nothing of the restore, so only the new mesh can report it.
import { formerMeshNodes } from "@pi-controller/backups";
import type { ReadonlyDocument } from "@pi-controller/document";
import type { Problem } from "@pi-controller/feature/problems";
import type { Mdns } from "@pi-controller/mesh";
import { pageWatch } from "@pi-controller/mesh/page-watch";
import type { Clock, Service } from "@pi-controller/runtime";

export interface FormerMeshComponents {
  readonly clock: Clock;
  readonly mdns: Pick<Mdns, "speak">;
  readonly mesh: ReadonlyDocument;
}

export interface FormerMeshWatch extends Service {
  problems(): Problem[];
}

/**
 * Reports the nodes of the mesh that this one was restored from, while they run on the local network. Anyone there can forge
 * their announcements, so the problem is not critical, and sends nobody to log in at the announced page.
 */
export function formerMeshWatch({ clock, mdns, mesh }: FormerMeshComponents): FormerMeshWatch {
  const watch = pageWatch({ clock, mdns }, { isWatched: (node) => formerMeshNodes(mesh).includes(node) });
  return {
    ...watch,
    problems: () =>
      [...watch.pages()].map(([node, { nodeName, urls }]) => ({
        key: `former mesh ${node}`,
        severity: "warning",
        title: `The old ${nodeName} is still running the mesh from before the restore`,
        text: `It announces itself at ${urls.map((url) => new URL(url).hostname).join(" and ")}. Both meshes may operate the same MQTT devices, run the same apps and send alerts.`,
        remedy:
          "Switch that Pi off, or make it leave the old mesh and add it to this one. Erase its card only once your apps' data is back.",
        page: "backups",
        manual: "guides/backups#old-and-new-mesh",
        right: { verb: "list", resource: "nodes" },
        alert: { topic: "nodes" },
      })),
  };
}
