import type { MessageInitShape } from "@bufbuild/protobuf";
import { type Check, diagnoseNode } from "@pi-controller/machine/contract";
import { getNode, getNodeMetrics } from "@pi-controller/nodes/contract";
import { MeshError, type MetricsSample, type NodeId } from "@pi-controller/schema";
import type { Call } from "../call.ts";
import { toEnum, toTimestamp } from "../convert.ts";
import { NodeStateSchema } from "../generated/pi_controller/v1/common_pb.ts";
import {
  CheckOutcomeSchema,
  NodeAgent,
  type SystemMetricsSchema,
} from "../generated/pi_controller/v1/node_agent_pb.ts";
import { service } from "../service.ts";
import { executeCommand } from "./commands.ts";
import { controlGpio } from "./gpio.ts";
import { streamLogs } from "./logs.ts";
import { nodeIdOf } from "./node-names.ts";

export const nodeAgent = service(NodeAgent, {
  async getSystemMetrics(request, call) {
    const { last, node } = await call.run(getNodeMetrics, {
      id: await nodeIdOf(call, request.node),
      limit: 0,
    });
    if (last.value === null) {
      throw new MeshError("UNAVAILABLE", `The node has no current metrics; its state is ${last.membership}`);
    }
    return metricsOf(node, last.value);
  },

  controlGPIO: controlGpio,
  executeCommand,
  streamLogs,

  async healthCheck(request, call) {
    const node = await call.run(getNode, { id: await nodeIdOf(call, request.node) });
    const { state } = node.membership;
    const checks = state === "alive" || state === "suspect" ? await checksOf(call, node.id) : undefined;
    return {
      node: node.id,
      name: node.name,
      healthy: checks?.every(({ status }) => status !== "failed") ?? false,
      state: toEnum(NodeStateSchema, state),
      version: node.version ?? "",
      lastSeen: node.lastSeen === null ? undefined : toTimestamp(node.lastSeen),
      checks: (checks ?? []).map(({ detail, fix = "", name, status }) => ({
        name,
        outcome: toEnum(CheckOutcomeSchema, status),
        detail,
        advice: fix,
      })),
    };
  },
});

/** @returns undefined if the node does not answer */
async function checksOf(call: Call, id: NodeId): Promise<readonly Check[] | undefined> {
  try {
    return (await call.run(diagnoseNode, { id })).checks;
  } catch (error) {
    if (error instanceof MeshError && ["UNAVAILABLE", "DEADLINE_EXCEEDED"].includes(error.code))
      return undefined;
    throw error;
  }
}

function metricsOf(node: NodeId, sample: MetricsSample): MessageInitShape<typeof SystemMetricsSchema> {
  const { diskTotalBytes, throttling } = sample;
  return {
    cpuUsage: sample.cpuUsage ?? undefined,
    memoryUsage: ratio(sample.memoryUsedBytes, sample.memoryTotalBytes),
    temperature: sample.temperatureCelsius ?? undefined,
    diskUsage: ratio(sample.diskUsedBytes, diskTotalBytes),
    interfaces: sample.network.map(({ name, receivedBytes, sentBytes }) => ({
      name,
      receivedBytes: wholeBytes(receivedBytes),
      sentBytes: wholeBytes(sentBytes),
    })),
    node,
    time: toTimestamp(sample.time),
    uptimeSeconds: sample.uptimeSeconds,
    loadAverages: sample.load,
    memoryTotalBytes: wholeBytes(sample.memoryTotalBytes),
    diskTotalBytes: diskTotalBytes === null ? undefined : wholeBytes(diskTotalBytes),
    underVoltage: throttling?.underVoltage ?? sample.underVoltage,
    throttled: throttling?.throttled,
  };
}

function ratio(used: number | null, total: number | null): number | undefined {
  return used === null || total === null || total === 0 ? undefined : used / total;
}

function wholeBytes(bytes: number): bigint {
  return BigInt(Math.round(bytes));
}
