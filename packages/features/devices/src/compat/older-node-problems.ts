import type { DeviceInfo } from "@pi-controller/device-model";
import { isProblem, type Problem } from "@pi-controller/feature/problems";
import { within } from "@pi-controller/procedures";
import type { NodeId } from "@pi-controller/schema";
import type { DevicesContext } from "../ports.ts";
import { healthFindings } from "../problems/health.ts";
import { type BlockingRules, protectionFindings } from "../problems/protection.ts";
import { requestStates } from "../remote/protocol.ts";
import { UNKNOWN } from "../states.ts";

/** Less than the list of problems waits for a check. */
const ANSWER_WITHIN_MS = 2_000;
/** Only a rule's own node knows these. */
const REMOTE_RULES: BlockingRules = { isStarting: () => false, hasReported: () => false };

/**
 * Nodes up to 0.3.0 report no problems, so their devices are judged here by their states.
 *
 * @returns none if the node does not answer; the list already says that its problems are missing
 */
export async function problemsOfOlderNode(
  components: Pick<DevicesContext, "clock" | "logger" | "membership" | "network">,
  node: NodeId,
  devices: readonly DeviceInfo[],
): Promise<Problem[]> {
  const { clock, logger, membership } = components;
  const answer = await within(
    clock,
    ANSWER_WITHIN_MS,
    "Reading device states",
    requestStates(components, node, {}),
  ).catch((error: unknown) => {
    logger.debug({ error, node }, "Failed to fetch device states from a node");
    return undefined;
  });
  const states = new Map(answer?.states);
  const nodeName = membership.nameOf(node);
  return devices
    .map((info) => ({ info, neighbours: devices, nodeName, state: states.get(info.name) ?? UNKNOWN }))
    .flatMap((subject) => [...healthFindings(subject, true), ...protectionFindings(subject, REMOTE_RULES)])
    .filter(isProblem);
}
