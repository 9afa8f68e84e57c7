import type { DebianUpdateList, NodeUpdatesView } from "./contract/debian.ts";

export interface UpdateReminder {
  readonly kind: "failed" | "restart" | "security";
  readonly severity: "info" | "warning";
  readonly text: string;
}

/** A reminder names at most this many nodes, and counts the rest. */
const MAX_NAMED_NODES = 3;

/**
 * Messages for the list of problems and `pictl status` about failed updates, required restarts and pending security updates.
 * Skips nodes that are down, because their data may be stale, and those that are still running apt.
 */
export function updateReminders({ items }: DebianUpdateList): readonly UpdateReminder[] {
  const idle = items.filter(({ activity, isAlive }) => isAlive && activity === null);
  const reminder = (
    kind: UpdateReminder["kind"],
    what: string,
    applies: (node: NodeUpdatesView) => boolean,
  ): UpdateReminder[] => {
    const names = idle.filter(applies).map(({ name }) => name);
    if (names.length === 0) return [];
    const more = names.length > MAX_NAMED_NODES ? ` and ${names.length - MAX_NAMED_NODES} more` : "";
    const severity = kind === "failed" ? "warning" : "info";
    return [{ kind, severity, text: `${what} on ${names.slice(0, MAX_NAMED_NODES).join(", ")}${more}` }];
  };
  // A failed check counts only if it was unattended. After a manual one, an offline mesh would show a reminder for ever.
  const hasFailed = (node: NodeUpdatesView) =>
    node.unfinished > 0 ||
    node.updateFailure !== undefined ||
    (node.problem !== null && node.isScheduled === true);
  return [
    ...reminder("failed", "Updates have failed", hasFailed),
    ...reminder("restart", "Updates need a restart", (node) => node.restartReason !== null),
    ...reminder(
      "security",
      "Security updates are pending",
      (node) => node.security > 0 && node.isScheduled !== true,
    ),
  ];
}
