import type { PlannedStep } from "@pi-controller/operations";
import type { NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import type { PlannedNode } from "../contract/index.ts";
import { type ClusterKey, type ClusterRecord, referenceTo, type TemplateReference } from "../records.ts";
import { ENTER, type enteringSchema } from "../steps/change-record.ts";
import { type ClusterMember, serversOf } from "./members.ts";

export interface EntryOptions {
  readonly cluster: ClusterKey;
  readonly version: string;
  /** Nodes whose clocks are right. */
  readonly timeFrom: readonly NodeId[];
  /** The ids of the steps that must finish first. */
  readonly after: readonly string[];
}

/** Prepares nodes for K3s, all concurrently. @returns the steps, with the preparation steps first */
export function entrySteps(
  planned: readonly PlannedNode[],
  { cluster, version, timeFrom, after }: EntryOptions,
): readonly PlannedStep[] {
  const prepare = planned.map(({ node, name, kubeName, role, reason, interface: chosen }): PlannedStep => {
    const others = timeFrom.filter((it) => it !== node).slice(0, 3);
    const input = {
      cluster,
      kubeName,
      role,
      reason,
      version,
      timeFrom: others,
      ...(chosen !== undefined && { interface: chosen }),
    };
    return {
      id: `prepare.${kubeName}`,
      node,
      action: "clusters.prepare",
      input,
      title: `Prepare ${name}`,
      after,
    };
  });
  const fetch = planned.map((it) => {
    const step = fetchStep(it, version, [`prepare.${it.kubeName}`]);
    // Also install the files, so that copying to a slow card is done by the time that the first server is ready.
    return { ...step, input: { version, install: cluster } };
  });
  return [...prepare, ...fetch];
}

/** Fetches the K3s files to a node ahead of time. */
export function fetchStep(
  { node, name, kubeName }: Pick<PlannedNode, "node" | "name" | "kubeName">,
  version: string,
  after: readonly string[],
): PlannedStep {
  return {
    id: `fetch.${kubeName}`,
    node,
    action: "clusters.fetch",
    input: { version },
    title: `Copy K3s ${version} to ${name}`,
    after,
  };
}

export interface JoinOptions extends Omit<EntryOptions, "timeFrom"> {
  /** The servers that are already in the cluster. */
  readonly servers: readonly NodeId[];
  readonly clusterStays: boolean;
  readonly template: TemplateReference | undefined;
}

/** Joins servers one at a time, since each changes etcd's quorum, and then all agents concurrently. */
export function joinSteps(planned: readonly PlannedNode[], options: JoinOptions): readonly PlannedStep[] {
  const { cluster, version, clusterStays, servers } = options;
  let after = options.after;
  const join = ({ node, name, kubeName, role }: PlannedNode): PlannedStep => ({
    id: `join.${kubeName}`,
    node,
    action: "clusters.join",
    input: { cluster, version, servers: servers.slice(0, 3), clusterStays, ...templateField(options) },
    title: `Join ${name} as ${role === "server" ? "a server" : "an agent"}`,
    after: [`fetch.${kubeName}`, ...after],
  });
  const joined = planned
    .filter(({ role }) => role === "server")
    .map((server) => {
      const step = join(server);
      after = [step.id];
      return step;
    });
  return [...joined, ...planned.filter(({ role }) => role === "agent").map(join)];
}

function templateField({ template }: { readonly template?: TemplateReference | undefined }): object {
  return template === undefined ? {} : { template: referenceTo(template) };
}

/** Writes the cluster's record, on its first server. */
export function enterStep(
  first: PlannedNode,
  input: z.input<typeof enteringSchema>,
  after: readonly string[],
): PlannedStep {
  const title = `Add ${input.record.id} to the list of clusters`;
  return { id: "enter", node: first.node, action: ENTER, input, title, after };
}

export interface Founding {
  readonly record: ClusterRecord;
  /** The servers are in the order in which they start. */
  readonly nodes: readonly PlannedNode[];
  readonly timeFrom: readonly NodeId[];
}

/**
 * The steps after `enterStep`. All nodes are prepared before K3s starts anywhere, so that problems show while there is nothing to
 * undo.
 *
 * @param start the first server's step; the cluster's settings are added to its input
 */
export function foundingSteps(
  { record, nodes, timeFrom }: Founding,
  first: PlannedNode,
  start: Omit<PlannedStep, "node" | "after">,
): readonly PlannedStep[] {
  const { id, uid, version, network, disable, datastore, template } = record;
  const cluster = { id, uid };
  const others = nodes.filter((node) => node !== first);
  return [
    ...entrySteps(nodes, { cluster, version, timeFrom, after: ["enter"] }),
    {
      ...start,
      node: first.node,
      input: {
        cluster,
        version,
        settings: { network, disable },
        etcd: datastore === "etcd",
        ...templateField(record),
        ...start.input,
      },
      after: [`fetch.${first.kubeName}`, ...others.map(({ kubeName }) => `prepare.${kubeName}`)],
    },
    ...joinSteps(others, {
      cluster,
      version,
      template,
      servers: [first.node],
      clusterStays: false,
      after: [start.id],
    }),
  ];
}

/** Takes a snapshot of a cluster's data on one of its servers. */
export function snapshotStep(
  cluster: string,
  server: ClusterMember,
  name: string,
  after: readonly string[],
): PlannedStep {
  const title = `Back up the data of ${cluster} on ${server.name}`;
  return { id: "snapshot", node: server.node, action: "clusters.snapshot", input: { name }, title, after };
}

/** Has a server evict the pods of a member. */
export function drainStep(
  { name, kubeName }: ClusterMember,
  server: ClusterMember,
  limits: { readonly timeoutMs: number; readonly loneMayStay: boolean },
  after: readonly string[],
): PlannedStep {
  return {
    id: `drain.${kubeName}`,
    node: server.node,
    action: "clusters.drain",
    input: { kubeName, ...limits },
    title: `Move the pods of ${name} to other nodes`,
    after,
  };
}

/** Removes K3s from members, agents first, so that no server watches them fail one by one. */
export function removalSteps(
  members: readonly ClusterMember[],
  input: { readonly cluster: ClusterKey; readonly deleteVolumes: boolean },
  after: readonly string[],
): readonly PlannedStep[] {
  const agents = members.filter(({ role }) => role === "agent");
  const agentSteps = agents.map(({ kubeName }) => `remove.${kubeName}`);
  return [...agents, ...serversOf(members)].map(({ node, name, kubeName, role }) => ({
    id: `remove.${kubeName}`,
    node,
    action: "clusters.remove",
    input,
    title: `Remove K3s ${input.deleteVolumes ? "and all volumes " : ""}from ${name}`,
    after: role === "server" ? [...after, ...agentSteps] : after,
  }));
}
