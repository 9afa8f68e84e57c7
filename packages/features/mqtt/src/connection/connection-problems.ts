import { type Finding, finding, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import { MINUTE_MS } from "@pi-controller/schema";
import type { BridgeStatus } from "../contract/index.ts";

/** Long enough for the broker's machine to update and restart. */
const OUTAGE_GRACE_MS = 10 * MINUTE_MS;

const COMMON = {
  severity: "warning",
  remedy: "Check the broker, and the settings of the connection.",
  page: "home-assistant",
  manual: "guides/home-assistant",
  right: { verb: "get", resource: "mqtt" },
} as const;

/** The title names no node, so that a broker that is down is one entry for the whole mesh. */
export function outageFindings({ problem, state }: BridgeStatus): Finding[] {
  if (state === "off") return [];
  const outage: Problem = {
    ...COMMON,
    key: "mqtt",
    title: "There is no connection to the MQTT broker",
    text: asSentence(problem ?? ""),
    alert: { topic: "sensors", graceMs: OUTAGE_GRACE_MS },
  };
  const isBad = state === "connecting" ? undefined : state === "failed";
  return [finding(isBad, outage, "The MQTT broker is connected again")];
}

/** Problems other than an outage, such as a missing password or a topic that the broker refuses. */
export function setupProblems({ problem, state }: BridgeStatus): Problem[] {
  if (problem === null || state === "failed") return [];
  return [
    { ...COMMON, key: "mqtt-setup", title: "The MQTT connection has a problem", text: asSentence(problem) },
  ];
}
