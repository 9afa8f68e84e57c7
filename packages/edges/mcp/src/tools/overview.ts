import { listClusters } from "@pi-controller/clusters/contract";
import { listJobs } from "@pi-controller/jobs/contract";
import { listNodes } from "@pi-controller/nodes/contract";
import { listOperations } from "@pi-controller/operations/contract";
import { listStops } from "@pi-controller/pins/contract";
import { listProblems } from "@pi-controller/problems/contract";
import * as z from "zod";
import { optionalPart } from "../mesh.ts";
import { tool } from "../tool.ts";
import { allNodes, nodeSummary, problemsOf } from "./nodes.ts";
import { stopsSummary } from "./pins.ts";

const RECENT = { limit: 5 } as const;

export const getOverview = tool({
  name: "get_overview",
  description:
    "The state of the whole mesh: problems, nodes, Kubernetes clusters, emergency stops, recent jobs and operations.",
  input: z.strictObject({}),
  needs: [listNodes],
  async read(_input, mesh) {
    const [nodes, problems, clusters, stops, jobs, operations] = await Promise.all([
      allNodes(mesh),
      optionalPart(mesh, "problems", listProblems, {}),
      optionalPart(mesh, "clusters", listClusters, {}),
      optionalPart(mesh, "emergencyStops", listStops, {}),
      optionalPart(mesh, "jobs", listJobs, RECENT),
      optionalPart(mesh, "operations", listOperations, RECENT),
    ]);
    if (typeof jobs?.nextCursor === "string") mesh.omitted.push("jobs: older ones");
    if (typeof operations?.nextCursor === "string") mesh.omitted.push("operations: older ones");
    return {
      problems: problems?.items.map(({ severity, title }) => ({ severity, title })),
      nodeCount: nodes.length,
      nodesWithProblems: nodes.filter((node) => problemsOf(node).length > 0).map(nodeSummary),
      otherNodes: nodes.filter((node) => problemsOf(node).length === 0).map(({ name }) => name),
      clusters: clusters?.items.map(({ id, state, summary, version }) => ({
        name: id,
        state,
        summary,
        version,
      })),
      emergencyStops: stops && stopsSummary(stops),
      jobs: jobs?.items.map(({ id, kind, name, reason, state }) => ({ id, name, kind, state, reason })),
      operations: operations?.items.map(({ id, state, title }) => ({ id, title, state })),
    };
  },
});

export const findNodes = tool({
  name: "find_nodes",
  description:
    "List nodes with their state, temperature, load and labels. Sort to find the hottest or busiest.",
  input: z.strictObject({
    search: z.string().max(63).optional().describe("Part of the name"),
    labels: z.string().max(1_024).optional().describe("Such as room=garden,role"),
    sort: z
      .enum(["name", "temperature", "cpu", "memory"])
      .default("name")
      .describe("Readings sort highest first"),
    limit: z.int().min(1).max(100).default(20),
  }),
  needs: [listNodes],
  async read({ labels, limit, search, sort }, mesh) {
    const order = sort === "name" ? sort : `-${sort}`;
    const { items, total } = await mesh.call(listNodes, { search, label: labels, limit, sort: order });
    if (total > items.length) mesh.omitted.push(`nodes: ${total - items.length} more match`);
    return { nodes: items.map(nodeSummary) };
  },
});
