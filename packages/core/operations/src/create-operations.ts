import type { Documents } from "@pi-controller/document";
import { decodeJson, encodeJson, type Gossip, type Network } from "@pi-controller/mesh";
import {
  answeredWith,
  type MeshNodes,
  noAnswerOfIts,
  type UserEvidence,
  whileThere,
} from "@pi-controller/procedures";
import { type Clock, type Logger, type Random, type Service, ulidFactory } from "@pi-controller/runtime";
import { type NodeId, parseInput } from "@pi-controller/schema";
import { Coordinators } from "./coordinator/coordinators.ts";
import type { OperationsOptions } from "./coordinator/drive.ts";
import { MeshOperations, type OperationEvents } from "./mesh-operations.ts";
import { OperationStore } from "./operation-store.ts";
import { ProgressNews } from "./progress-news.ts";
import { Questions } from "./questions.ts";
import { Signatures } from "./signatures.ts";
import type { StepAction } from "./step-action.ts";
import { StepRunner } from "./target/step-runner.ts";
import type { Operations } from "./use-cases.ts";
import {
  ASK_METHOD,
  MAX_MESSAGE_BYTES,
  STEP_METHOD,
  type StepAnswer,
  type StepRequest,
  stepAnswerSchema,
  stepRequestSchema,
} from "./wire.ts";

export interface OperationsComponents {
  readonly network: Pick<Network, "self" | "request" | "handle">;
  readonly gossip: Gossip;
  readonly documents: Pick<Documents, "mesh" | "own" | "node">;
  readonly nodes: MeshNodes;
  readonly evidence: Pick<UserEvidence, "verifyIntent">;
  readonly events: OperationEvents;
  /** Wall clock, ms since 1970, that never lies before what is known to have happened. */
  readonly now: () => number;
  /** What features can do as steps; asked for by name, since they are made of operations themselves. */
  readonly action: (name: string) => StepAction | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export const defaultOperationsOptions: OperationsOptions = {
  awayMs: 10 * 60_000,
  leaveOutMs: 2 * 60_000,
  refusedMs: 60_000,
};

/** Long changes of many nodes, put together; answers other peers at once, and does nothing before it is started. */
export function createOperations(
  components: OperationsComponents,
  options: OperationsOptions = defaultOperationsOptions,
): { readonly useCases: Operations; readonly services: readonly Service[] } {
  const { clock, documents, events, network, nodes } = components;
  const { self } = network;
  const store = new OperationStore(documents);
  const isMember = (node: NodeId) => components.nodes.all().includes(node);
  const signatures = new Signatures({ ...components, store });
  const questions = new Questions({ clock, network, signatures, store });
  const progress = new ProgressNews({
    ...components,
    nodeOf: (operation, step) => store.get(operation)?.plan.steps.find(({ id }) => id === step)?.node,
  });
  const runner = new StepRunner(
    {
      ...components,
      own: documents.own,
      store,
      signatures,
      ask: (...asked) => questions.ask(...asked),
      report: (told) => progress.report(told),
    },
    { self },
  );
  const coordinators = new Coordinators(
    {
      ...components,
      store,
      signatures,
      isMember,
      alive: () => components.nodes.all().filter((id) => id === self || nodes.stateOf(id) === "alive"),
      onAliveChanged: (listener) => nodes.observe(listener),
      forget: (olderThanMs) => runner.forget(olderThanMs),
      send: (node, request, signal) =>
        node === self ? runner.answer(self, request) : sendStep(components, node, request, signal),
      onEnd: ({ by, id, plan }, state) =>
        events.emit("operation.ended", { operation: id, title: plan.title, state, by }),
    },
    { ...options, self },
  );
  const useCases = new MeshOperations({
    ...components,
    store,
    progress,
    questions,
    isMember,
    nextId: ulidFactory({ clock: components, random: components.random }),
  });
  network.handle(STEP_METHOD, async ({ from, payload }) =>
    encodeJson(await runner.answer(from, parseInput(stepRequestSchema, decodeJson(payload), "step"))),
  );
  network.handle(ASK_METHOD, (request) => questions.answer(request));
  progress.listen();
  return { useCases, services: [runner, coordinators] };
}

async function sendStep(
  { network, nodes }: Pick<OperationsComponents, "network" | "nodes">,
  node: NodeId,
  request: StepRequest,
  signal: AbortSignal,
): Promise<StepAnswer> {
  const timeoutMs = request.waitMs + 5_000;
  const answer = await whileThere(
    nodes,
    node,
    (there) => network.request(node, STEP_METHOD, encodeJson(request), { timeoutMs, signal: there }),
    signal,
  ).catch((error: unknown) => {
    throw answeredWith(error, node);
  });
  const parsed =
    answer.byteLength > MAX_MESSAGE_BYTES ? undefined : stepAnswerSchema.safeParse(decodeJson(answer));
  if (parsed?.success === true) return parsed.data;
  throw noAnswerOfIts(nodes.nameOf(node));
}
