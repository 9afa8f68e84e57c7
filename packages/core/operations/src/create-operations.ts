import { askPeer, InvalidResponseError, serveMethod } from "@pi-controller/mesh";
import { forwardedError, whileAlive } from "@pi-controller/procedures";
import type { Service } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { OperationsComponents } from "./components.ts";
import { Coordinators } from "./coordinator/coordinators.ts";
import type { OperationsOptions } from "./coordinator/operation-runner.ts";
import { MeshOperations, planEventData } from "./mesh-operations.ts";
import { OperationStore } from "./operation-store.ts";
import { progressGossip } from "./progress-gossip.ts";
import { StepQueries } from "./step-queries.ts";
import { StepRunner } from "./target/step-runner.ts";
import type { Operations, ScheduleCheck } from "./use-cases.ts";
import { queryMethod, type StepAnswer, type StepRequest, stepMethod } from "./wire.ts";

export const defaultOperationsOptions: OperationsOptions = {
  awayMs: 10 * 60_000,
  leaveOutMs: 2 * 60_000,
  refusedMs: 60_000,
};

/** Assembles the operations service. It answers other peers immediately, but initiates nothing until it is started. */
export function createOperations(
  components: OperationsComponents,
  options: OperationsOptions = defaultOperationsOptions,
): { readonly useCases: Operations; readonly services: readonly Service[] } {
  const { documents, events, network, nodes } = components;
  const { self } = network;
  const store = new OperationStore(documents);
  const parts = { ...components, store, scheduleChecks: new Map<string, ScheduleCheck>() };
  const queries = new StepQueries(parts);
  const progress = progressGossip(parts);
  const runner = new StepRunner({ ...parts, queries, progress }, { self });
  const coordinators = new Coordinators(
    {
      ...parts,
      alive: () => nodes.all().filter((id) => id === self || nodes.stateOf(id) === "alive"),
      forget: (olderThanMs) => runner.forget(olderThanMs),
      send: (node, request, signal) =>
        node === self ? runner.answer(self, request) : sendStep(components, node, request, signal),
      onTakeOver({ by, id, plan }, from) {
        const data = { operation: id, ...planEventData(plan), state: "running", by };
        events.emit("operation.taken-over", { ...data, from: nodes.nameOf(from) });
      },
      onEnd({ by, id, plan, schedule }, state) {
        const data = { operation: id, ...planEventData(plan), state, by };
        events.emit("operation.ended", data);
        if (schedule === undefined || state !== "failed") return;
        const { advice, message } = store.run(id)?.problem ?? {};
        const problem = [message, advice].filter(Boolean).join("\n");
        events.emit("operation.schedule.failed", { ...data, problem });
      },
    },
    { ...options, self },
  );
  const useCases = new MeshOperations({ ...parts, progress, queries });
  serveMethod(network, stepMethod, (request, { from }) => runner.answer(from, request));
  serveMethod(network, queryMethod, (query, { from }) => queries.answer(from, query));
  return { useCases, services: [runner, coordinators] };
}

async function sendStep(
  { network, nodes }: Pick<OperationsComponents, "network" | "nodes">,
  node: NodeId,
  request: StepRequest,
  signal: AbortSignal,
): Promise<StepAnswer> {
  const timeoutMs = request.waitMs + 5_000;
  const ask = (there: AbortSignal) =>
    askPeer(network, node, stepMethod, request, { timeoutMs, signal: there });
  return whileAlive(nodes, node, ask, signal).catch((error: unknown) => {
    throw error instanceof InvalidResponseError
      ? new InvalidResponseError(nodes.nameOf(node))
      : forwardedError(error, nodes.nameOf(node));
  });
}
