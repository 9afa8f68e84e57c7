// Turns a node's saved firewall on again. Only the admin's settings are saved: the node derives its rules from the ports and
// addresses that it has now, so other hardware or another network locks nobody out.
import { isDeepStrictEqual } from "node:util";
import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import type { Restoration } from "@pi-controller/feature/node-settings";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { confirmFirewall, type FirewallResult, tryFirewall } from "./contract/index.ts";
import type { FirewallSettings } from "./contract/rules.ts";
import { keepHere } from "./parts.ts";

export interface RestoredFirewall {
  readonly node: NodeId;
  readonly saved: FirewallSettings;
  /** Undefined while the firewall is off. */
  readonly current: FirewallSettings | undefined;
  /** Set if the node is the one that runs the recovery. */
  readonly own: { readonly servesPage: boolean } | undefined;
}

export function restoreFirewall(
  { current, node, own, saved }: RestoredFirewall,
  { calls, context, occasion }: PartRestoreRequest,
): Restoration | undefined {
  const settings = occasion === undefined || current === undefined ? saved : combine(current, saved);
  if (isDeepStrictEqual(settings, current)) return undefined;
  if (own?.servesPage === false) {
    const ports = saved.ports.join(", ") || "none";
    return {
      problem: `Its web UI is reached through a proxy, which the firewall might block. Turn the firewall on yourself, with these extra ports: ${ports}`,
    };
  }
  async function apply(): Promise<void> {
    const nodes = [node];
    requireSuccess(await calls.call(tryFirewall, { nodes, ...settings }, context));
    // A node cannot test its own firewall, and no user may be there to confirm it. Its rules always admit its web UI and SSH.
    if (own !== undefined) await calls.call(keepHere, { id: node }, context);
    else requireSuccess(await calls.call(confirmFirewall, { nodes }, context));
  }
  return { apply };
}

/** The owner may depend on a port that was opened on the new node. */
function combine(current: FirewallSettings, saved: FirewallSettings): FirewallSettings {
  return {
    ports: [...new Set([...current.ports, ...saved.ports])],
    nodePorts: current.nodePorts || saved.nodePorts,
  };
}

function requireSuccess({ items }: { readonly items: readonly FirewallResult[] }): void {
  const problem = items[0]?.problem ?? null;
  if (problem !== null) throw new MeshError("FAILED_PRECONDITION", problem);
}
