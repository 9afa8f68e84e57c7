import { allPages, type Caller } from "@pi-controller/cli-kit";
import type { Client } from "@pi-controller/client";
import { listClusters } from "@pi-controller/clusters/contract";
import { listNodes } from "@pi-controller/nodes/contract";
import { listOperations } from "@pi-controller/operations/contract";
import { listStops } from "@pi-controller/pins/contract";
import { listProblems } from "@pi-controller/problems/contract";
import { ifAllowed, ifAnswered } from "../if-answered.ts";
import { readStandingJobs } from "./job-status.ts";

/** The output of `pictl status -o json`. */
export type Status = Awaited<ReturnType<typeof readStatus>>;

/** A part that the user has no right to see is null. @param optional for the parts that are also null if their request fails */
export async function readStatus(client: Client, optional: Caller) {
  const [session, nodes, clusters, stops, operations, jobs, problems] = await Promise.all([
    client.session.status(),
    ifAllowed(allPages((page) => client.call(listNodes, { ...page, kind: "peer" }))),
    ifAllowed(client.call(listClusters, {})),
    ifAllowed(client.call(listStops, {})),
    ifAllowed(client.call(listOperations, { state: "running" })),
    readStandingJobs(optional),
    ifAnswered(optional.call(listProblems, { all: true })),
  ]);
  return {
    mesh: session.meshName,
    userName: session.principal?.userName ?? null,
    answeredBy: session.nodeName,
    nodes:
      nodes?.items.map(({ activity, board, membership, name }) => ({
        name,
        state: membership.state,
        activity,
        simulated: board?.simulated === true,
      })) ?? null,
    clusters:
      clusters?.items.map(({ id, nodes: members, state }) => ({
        name: id,
        state,
        simulated: members.some(({ simulated }) => simulated),
      })) ?? null,
    emergencyStops: stops && [
      ...(stops.mesh.length === 0 ? [] : ["all nodes"]),
      ...stops.nodes.filter((node) => node.stops.length > 0).map(({ nodeName }) => nodeName),
    ],
    operations: operations?.items.map(({ title }) => title) ?? null,
    jobs,
    problems: problems?.items.filter(({ dismissed }) => dismissed === null) ?? null,
    dismissedProblems: problems?.items.filter(({ dismissed }) => dismissed !== null).length ?? null,
  };
}
