// The problems of who may join or use the mesh.

import type { ExpiryWarning } from "@pi-controller/access";
import type { Problem } from "@pi-controller/feature/problems";
import { zonedTimeText } from "@pi-controller/runtime";
import type { PendingNode } from "@pi-controller/schema";

/** Any machine on the network can announce itself, and must not flood the list. The Nodes page shows them all. */
const MAX_PENDING_NODES = 5;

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

/** The event `security.credential.expiring` sends the alert. */
export function credentialProblem(
  { credential, expiresAt, name, userName }: ExpiryWarning,
  timeZone: string | undefined,
): Problem {
  return {
    key: `credential ${credential}`,
    severity: "warning",
    title: `The credential ${name} of ${userName} needs replacing`,
    text: `The program that uses it has no access after ${zonedTimeText(expiresAt, timeZone)}.`,
    remedy: "Give the program a new one with the same name. If you choose another name, dismiss this.",
    page: "security",
    right: { verb: "update", resource: "users" },
  };
}
