import type { MetricsSample, NodeView } from "@pi-controller/schema";
import { NO_VALUE, OFFLINE, ONLINE, type Subject, type Topics } from "../topics.ts";
import { type Announcement, type Component, keyedComponents, ORIGIN } from "./announcement.ts";

interface Metric {
  readonly channel: string;
  readonly component: Component;
  /** Undefined if the machine cannot measure it. */
  readonly read: (sample: MetricsSample) => string | undefined;
}

const gauge = { platform: "sensor", state_class: "measurement" } as const;
const percentage = { ...gauge, unit_of_measurement: "%" } as const;

const METRICS: readonly Metric[] = [
  {
    channel: "temperature",
    component: { ...gauge, name: "Temperature", device_class: "temperature", unit_of_measurement: "°C" },
    read: ({ temperatureCelsius }) => temperatureCelsius?.toFixed(1),
  },
  { channel: "cpu", component: { ...percentage, name: "CPU" }, read: ({ cpuUsage }) => percent(cpuUsage, 1) },
  {
    channel: "memory",
    component: { ...percentage, name: "Memory" },
    read: ({ memoryTotalBytes, memoryUsedBytes }) => percent(memoryUsedBytes, memoryTotalBytes),
  },
  {
    channel: "disk",
    component: { ...percentage, name: "Disk" },
    read: ({ diskTotalBytes, diskUsedBytes }) => percent(diskUsedBytes, diskTotalBytes),
  },
  {
    channel: "under_voltage",
    component: { platform: "binary_sensor", name: "Under-voltage", device_class: "problem" },
    read({ throttling, underVoltage = throttling?.underVoltage }) {
      if (underVoltage === undefined) return undefined;
      return underVoltage ? "ON" : "OFF";
    },
  },
];

export type NodeFacts = Pick<NodeView, "board" | "displayName" | "id" | "name" | "version"> & {
  readonly metrics: Pick<NodeView["metrics"], "value">;
};

export function announceNode(
  topics: Topics,
  node: NodeFacts,
  { showsMetrics }: { readonly showsMetrics: boolean },
): Announcement {
  const subject: Subject = { type: "node", id: node.id };
  const identifier = topics.identifier(subject);
  const status = topics.status(node.id);
  const metrics = showsMetrics ? METRICS : [];
  // It has no availability, so that it shows a node that is down as disconnected.
  const online: Component = {
    platform: "binary_sensor",
    name: "Online",
    device_class: "connectivity",
    state_topic: status,
    payload_on: ONLINE,
    payload_off: OFFLINE,
  };
  const measured = metrics.map(({ channel, component }): [string, Component] => [
    channel,
    {
      ...component,
      entity_category: "diagnostic",
      state_topic: topics.state(subject, channel),
      availability_topic: status,
    },
  ]);
  const sample = node.metrics.value;
  return {
    subject,
    config: {
      device: {
        identifiers: [identifier],
        name: node.displayName ?? node.name,
        model: node.board?.model,
        sw_version: node.version ?? undefined,
      },
      origin: ORIGIN,
      components: keyedComponents(identifier, [["online", online], ...measured]),
    },
    values: metrics.map(({ channel, read }) => [
      topics.state(subject, channel),
      (sample === null ? undefined : read(sample)) ?? NO_VALUE,
    ]),
  };
}

function percent(part: number | null, whole: number | null): string | undefined {
  return part === null || whole === null || whole === 0 ? undefined : ((100 * part) / whole).toFixed(0);
}
