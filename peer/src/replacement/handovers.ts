import type { Handover } from "@pi-controller/nodes";
import { appsHandover } from "./apps.ts";
import { backupPartHandover } from "./backup-parts.ts";
import { clusterHandover } from "./cluster.ts";
import type { HandoverComponents } from "./components.ts";
import { interfacesHandover, nameHandover, votersHandover } from "./machine.ts";
import { signaturesHandover } from "./signatures.ts";

/**
 * Everything that passes to a new node. Sensors need their interfaces, and rules their devices and jobs. The new node
 * ignores lapsed apps and K3s releases, and must not be protected before it has restarted.
 */
export function handovers(components: HandoverComponents): readonly Handover[] {
  return [
    nameHandover(components),
    votersHandover(components),
    interfacesHandover(components),
    backupPartHandover(components, { part: "devices", title: "Restore device" }),
    backupPartHandover(components, { part: "jobs", title: "Move job", signedKind: "job" }),
    backupPartHandover(components, { part: "rules", title: "Restore rule", signedKind: "rule" }),
    signaturesHandover(components),
    clusterHandover(components),
    appsHandover(components),
    backupPartHandover(components, { part: "power", title: "Protect it from restarts, like" }),
  ];
}
