import { manifests } from "@pi-controller/catalog/manifests";
import {
  type JournalEntry,
  KERNEL_UNIT,
  type LogEntry,
  logFieldsText,
  readJournal,
  showLog,
} from "@pi-controller/logs/contract";
import { diagnoseNode } from "@pi-controller/machine/contract";
import { getNodeMetrics, listEvents, listNodes } from "@pi-controller/nodes/contract";
import { listReservations } from "@pi-controller/pins/contract";
import {
  describeKnownEvent,
  type EventFormat,
  eventText,
  eventTypesOf,
  formerNodeNames,
  type MeshEvent,
  type NodeView,
} from "@pi-controller/schema";
import { getLinks } from "@pi-controller/topology/contract";
import { failuresOf, isFaulty } from "@pi-controller/topology/contract/link-summary";
import * as z from "zod";
import { optionalPart } from "../mesh.ts";
import { tool } from "../tool.ts";
import { ALL_NODES, allNodes, findNode, nodeCalled, nodeField, nodeSummary, readingsOf } from "./nodes.ts";
import { pinSummary } from "./pin-names.ts";

const eventTypes = eventTypesOf(Object.values(manifests));

/** The limit for each list in an explanation. */
const ENTRIES = 10;
const EVENTS_SEARCHED = 200;

export const explainNode = tool({
  name: "explain_node",
  description:
    "Find out why a node is hot, slow, down or failing: its failed checks with fixes, metric trend, events, pins, broken links, and the " +
    "warnings in its logs, in one call.",
  input: z.strictObject({ node: nodeField }),
  needs: [listNodes],
  async read(input, mesh) {
    const nodes = await allNodes(mesh);
    const node = nodeCalled(input.node, nodes);
    const { id } = node;
    const warnings = { id, priority: "warning", since: "1d", limit: ENTRIES } as const;
    const [diagnosis, metrics, events, pins, links, log, journal, kernel] = await Promise.all([
      optionalPart(mesh, "failedChecks", diagnoseNode, { id }),
      optionalPart(mesh, "trend", getNodeMetrics, { id }),
      optionalPart(mesh, "events", listEvents, { node: id, limit: EVENTS_SEARCHED }),
      optionalPart(mesh, "pins", listReservations, { node: id }),
      optionalPart(mesh, "brokenLinks", getLinks, { node: id }),
      optionalPart(mesh, "peerLog", showLog, { id, level: "warn", since: "1d", limit: ENTRIES }),
      optionalPart(mesh, "journal", readJournal, warnings),
      optionalPart(mesh, "kernelLog", readJournal, { ...warnings, unit: KERNEL_UNIT }),
    ]);
    mesh.omitted.push("older events and log lines: see list_events and read_logs");
    return {
      ...nodeSummary(node),
      model: node.board?.model,
      version: node.version,
      uptimeSeconds: node.metrics.value?.uptimeSeconds,
      failedChecks: diagnosis?.checks.filter(({ status }) => status === "failed" || status === "warning"),
      trend:
        metrics &&
        spread(metrics.history.toReversed()).map((each) => ({ time: each.time, ...readingsOf(each) })),
      events: events && notableEvents(events.items, nodes),
      pins: pins?.items.map(pinSummary),
      brokenLinks: links?.links
        .filter(isFaulty)
        .flatMap((link) => failuresOf(link, (each) => nameOf(each, nodes))),
      peerLog: log?.items.map(logLine).toReversed(),
      journal: journal?.items
        .filter(({ unit }) => unit !== KERNEL_UNIT)
        .map(journalLine)
        .toReversed(),
      kernelLog: kernel?.items.map(journalLine).toReversed(),
    };
  },
});

export const listRecentEvents = tool({
  name: "list_events",
  description: "What happened in the mesh, newest first.",
  input: z.strictObject({
    node: nodeField.optional(),
    type: z.string().max(200).optional().describe("Such as hardware.* or gpio.*"),
    cluster: z.string().min(1).max(63).optional().describe("Only the events of this Kubernetes cluster"),
    cursor: z.string().max(256).optional().describe("nextCursor of an earlier result, for older events"),
    limit: z.int().min(1).max(100).default(30),
  }),
  needs: [listEvents],
  async read({ cluster, cursor, limit, node, type }, mesh) {
    const nodes = (await optionalPart(mesh, "node names", listNodes, ALL_NODES))?.items ?? [];
    const id = node === undefined ? undefined : nodeCalled(node, nodes).id;
    const { items, nextCursor } = await mesh.call(listEvents, { node: id, type, cluster, limit, cursor });
    if (nextCursor !== null) mesh.omitted.push("events: older ones");
    return { events: describeEvents(items, nodes).map(({ line }) => line), nextCursor };
  },
});

const PRIORITY_OF_LEVEL = { debug: "debug", info: "info", warn: "warning", error: "err" } as const;

export const readLogs = tool({
  name: "read_logs",
  description: "Read a log of a node, newest lines first.",
  input: z.strictObject({
    node: nodeField,
    source: z
      .string()
      .max(255)
      .default("peer")
      .describe("peer (Pi-Controller), kernel, journal, or a systemd unit"),
    level: z.enum(["debug", "info", "warn", "error"]).default("info").describe("The lowest level"),
    since: z.string().max(40).optional().describe("An age such as 10m or 2h, or an ISO time"),
    search: z.string().max(200).optional(),
    limit: z.int().min(1).max(200).default(50),
  }),
  needs: [showLog, readJournal],
  async read({ level, node, source, ...filter }, mesh) {
    const { id } = await findNode(mesh, node);
    if (source === "peer") {
      const { items } = await mesh.call(showLog, { id, level, ...filter });
      if (items.length === filter.limit) mesh.omitted.push("lines: any older ones");
      return { lines: items.map(logLine).toReversed() };
    }
    const unit = source === "journal" ? undefined : source;
    const { items, older } = await mesh.call(readJournal, {
      id,
      unit,
      priority: PRIORITY_OF_LEVEL[level],
      ...filter,
    });
    if (older !== null) mesh.omitted.push("lines: older ones");
    return { lines: items.map(journalLine).toReversed() };
  },
});

/** Picks evenly spaced items, starting with the first. */
function spread<Item>(items: readonly Item[]): Item[] {
  const step = Math.ceil(items.length / ENTRIES);
  return items.filter((_item, index) => index % step === 0);
}

function nameOf(id: string, nodes: readonly NodeView[]): string {
  return nodes.find((node) => node.id === id)?.name ?? id;
}

/** The newest problems and the newest other events, so that routine does not push out the cause of a failure. */
function notableEvents(events: readonly MeshEvent[], nodes: readonly NodeView[]): string[] {
  const described = describeEvents(events, nodes);
  const newest = (isProblem: boolean) =>
    described.filter((each) => each.isProblem === isProblem).slice(0, ENTRIES);
  const notable = new Set([...newest(true), ...newest(false)]);
  return described.filter((each) => notable.has(each)).map(({ line }) => line);
}

interface DescribedEvent {
  readonly line: string;
  readonly isProblem: boolean;
}

function describeEvents(events: readonly MeshEvent[], nodes: readonly NodeView[]): DescribedEvent[] {
  const names = new Map([...formerNodeNames(events), ...nodes.map(({ id, name }) => [id, name] as const)]);
  return events.map((event) => describeEvent(event, names));
}

function describeEvent(event: MeshEvent, names: ReadonlyMap<string, string>): DescribedEvent {
  const seconds = (durationMs: number) => `${Math.round(Math.abs(durationMs) / 1_000)} s`;
  const format: EventFormat = {
    nodeName: (id) => names.get(id) ?? id,
    celsius: (degrees) => `${degrees.toFixed(1)} °C`,
    duration: seconds,
    moment: (timestamp) => timestamp,
    clockError: (behindByMs) => `${seconds(behindByMs)} ${behindByMs > 0 ? "behind" : "ahead"}`,
  };
  const { severity, text } =
    describeKnownEvent(eventTypes, event, format) ?? eventText.info(JSON.stringify(event.data));
  return {
    line: `${event.timestamp} ${event.type}: ${format.nodeName(event.node)} ${text}`,
    isProblem: severity === "warning" || severity === "bad",
  };
}

function logLine({ component, fields, level, message, time }: LogEntry): string {
  return `${time} ${level} ${component ?? "peer"}: ${message} ${logFieldsText(fields)}`.trimEnd();
}

function journalLine({ identifier, message, priority, time, unit }: JournalEntry): string {
  return `${time} ${priority} ${unit ?? identifier ?? "unknown"}: ${message}`;
}
