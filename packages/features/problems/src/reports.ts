// How the node that a user asks collects the problems of all others.
import type { Problem } from "@pi-controller/feature/problems";
import { askPeer, NO_INPUT, peerMethod } from "@pi-controller/mesh";
import { type NodeId } from "@pi-controller/schema";
import * as z from "zod";
import { byUrgency, type ReportedProblem } from "./grouping.ts";
import { silentNode } from "./node-problems.ts";
import { CHECK_TIMEOUT_MS } from "./own-problems.ts";
import type { ProblemsComponents } from "./ports.ts";
import { incidentsCollection, problemSchema, REPORT_METHOD, shortened } from "./records.ts";

const MAX_PROBLEMS = 300;
const REQUESTS_AT_ONCE = 32;
const TIMEOUT_MS = CHECK_TIMEOUT_MS + 1_000;

type Components = Pick<ProblemsComponents, "documents" | "membership" | "network">;

export const reportMethod = peerMethod({
  name: REPORT_METHOD,
  input: NO_INPUT,
  output: z.object({ problems: z.array(problemSchema).max(MAX_PROBLEMS) }),
});

/** Selects the most urgent of the problems that other nodes cannot find for themselves. */
export function reportOf(problems: readonly Problem[]): Problem[] {
  return problems
    .filter(({ isMeshWide }) => !isMeshWide)
    .sort(byUrgency)
    .slice(0, MAX_PROBLEMS)
    .map(shortened);
}

/** Asks every other node that is running. Never rejects: a node that does not answer is a problem. */
export async function collectReports(components: Components): Promise<ReportedProblem[]> {
  const { membership, network } = components;
  const isRunning = (node: NodeId): boolean => ["alive", "suspect"].includes(membership.stateOf(node));
  const others = membership.all().filter((node) => node !== network.self);
  const waiting = others.filter(isRunning).values();
  const reported = others
    .filter((node) => !isRunning(node))
    .flatMap((node) => storedIncidents(components, node));
  async function askInTurn(): Promise<void> {
    for (const node of waiting) reported.push(...(await askNode(components, node)));
  }
  await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, askInTurn));
  return reported;
}

/** A node that is off cannot be asked, but every node has a copy of its incidents. */
function storedIncidents({ documents }: Components, node: NodeId): ReportedProblem[] {
  const incidents = documents.node(node).collection(incidentsCollection).all();
  return reportOf(incidents).map((incident) => ({ ...incident, node }));
}

async function askNode({ membership, network }: Components, node: NodeId): Promise<ReportedProblem[]> {
  const ask = () => askPeer(network, node, reportMethod, undefined, { timeoutMs: TIMEOUT_MS });
  try {
    // The first request to a node that has restarted may only find that the old connection is gone.
    const { problems } = await ask().catch(ask);
    return problems.map((problem) => ({ ...problem, node }));
  } catch {
    return [{ ...silentNode(node, membership.nameOf(node), membership.nameOf(network.self)), isGap: true }];
  }
}
