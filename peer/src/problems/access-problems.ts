// The problems of who may join or use the mesh.
import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { MeshEvent, PendingNode } from "@pi-controller/schema";

/** Any machine on the network can announce itself, and must not flood the list. The Nodes page shows them all. */
const MAX_PENDING_NODES = 5;
const FOR_ADMINS = { page: "security", right: { verb: "update", resource: "users" } } as const;

export function pendingNodeProblems(pending: readonly Pick<PendingNode, "id" | "name">[]): Problem[] {
  return pending
    .toSorted((one, other) => (one.id < other.id ? -1 : 1))
    .slice(0, MAX_PENDING_NODES)
    .map(({ id, name }) => ({
      key: `pending ${id}`,
      severity: "info",
      title: `The new node ${name} is waiting for approval`,
      remedy: "If it is yours, approve it on the Nodes page.",
      page: "nodes",
      manual: "guides/mesh#approve-a-pi-that-is-already-installed",
      right: { verb: "list", resource: "pending-nodes" },
    }));
}

/** Picks the security events that an admin has to act on. Wrong passwords are left out, since any stranger can cause them. */
export function accessIncidentOf({ data, type }: Pick<MeshEvent, "data" | "type">): Problem | undefined {
  const field = (name: string): string => String(data[name]);
  switch (type) {
    case "security.credential.expiring":
      return {
        ...FOR_ADMINS,
        key: `credential ${field("credential")}`,
        severity: "warning",
        title: `The credential ${field("name")} of ${field("userName")} needs replacing`,
        text: asSentence(field("message")),
        remedy: "Dismiss this once its program has the new one.",
      };
    case "security.join-token.overused":
      return {
        ...FOR_ADMINS,
        key: `join token ${field("joinToken")}`,
        severity: "warning",
        title: "A join token admitted too many nodes",
        remedy: "Review the list of nodes, and revoke those that you do not know.",
        page: "nodes",
      };
    case "security.second-factor.locked":
      return {
        ...FOR_ADMINS,
        key: `wrong codes ${field("userName")}`,
        severity: "critical",
        title: `Repeated wrong codes for ${field("userName")}`,
        text: `They came from ${field("address")}, with the right password.`,
        remedy: "If that was somebody else, change the password now.",
      };
    default:
      return undefined;
  }
}
