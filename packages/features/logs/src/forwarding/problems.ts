import type { Finding } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { ForwarderStatus } from "../contract/index.ts";

const KEY = "log forwarding";

/** The titles name no node, so that a server that is down gives one entry. */
export function forwardingFindings({ problem, state }: ForwarderStatus): Finding[] {
  if (state === "connecting") return [{ undecided: KEY }];
  if (problem === null) return [];
  const isCutting = state === "forwarding";
  return [
    {
      key: KEY,
      severity: isCutting ? "info" : "warning",
      title: isCutting
        ? "Long log lines are cut short when they are forwarded"
        : "Logs are not being forwarded",
      text: asSentence(problem),
      remedy: "Check the forwarding settings and the syslog server. Each node tries again by itself.",
      page: "logs/forwarding",
      manual: "guides/logs#outages",
      right: { verb: "get", resource: "log-forwarding" },
    },
  ];
}
