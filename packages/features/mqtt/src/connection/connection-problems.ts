import type { Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { BridgeStatus } from "../contract/index.ts";

/** The title names no node, so that a broker that is down is one entry for the whole mesh. */
export function connectionProblems(status: BridgeStatus | undefined): Problem[] {
  if (status === undefined || status.problem === null) return [];
  return [
    {
      key: "mqtt",
      severity: "warning",
      title: "The MQTT connection has a problem",
      text: asSentence(status.problem),
      remedy: "Check the broker, and the settings of the connection.",
      page: "home-assistant",
      manual: "guides/home-assistant",
      right: { verb: "get", resource: "mqtt" },
    },
  ];
}
