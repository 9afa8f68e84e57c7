import { answerRequest, askPeer, ConcurrencyLimiter, type Network } from "@pi-controller/mesh";
import { forwardedError } from "@pi-controller/procedures";
import { pollPauseMs, sleep, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { OperationsComponents } from "./components.ts";
import { hasEnded, type StoredOperation } from "./operation-store.ts";
import { objectionTo, type SignaturesComponents } from "./signatures.ts";
import type { Operations } from "./use-cases.ts";
import { type Query, queryMethod } from "./wire.ts";

type StepQueriesComponents = SignaturesComponents & Pick<OperationsComponents, "network" | "clock">;

type Answer = Parameters<Operations["handle"]>[1];

const IN_FLIGHT = { perSender: 8, inAll: 128 };
const TIMEOUT_MS = 30_000;
/** The queried node may learn only a little later that the step is running. */
const PATIENCE_MS = 15_000;

/**
 * Lets running steps request data such as a join token directly from other nodes, so that it is never in a document.
 */
export class StepQueries {
  readonly #components: StepQueriesComponents;
  readonly #answers = new Map<string, Answer>();
  readonly #inFlight = new ConcurrencyLimiter(IN_FLIGHT);
  /** A query to this node is encoded and validated like any other, so that it gives the same result. */
  readonly #loopback: Pick<Network, "request"> = {
    request: (self, _method, payload) =>
      answerRequest(queryMethod, payload, (query) => this.answer(self, query)),
  };

  constructor(components: StepQueriesComponents) {
    this.#components = components;
  }

  handle(question: string, answer: Answer): Unsubscribe {
    if (this.#answers.has(question))
      throw new Error(`A handler for the query ${question} is already registered`);
    this.#answers.set(question, answer);
    return () => void this.#answers.delete(question);
  }

  /** @throws the other node's MeshError; UNAVAILABLE if it is unreachable */
  async ask(
    from: { readonly operation: string; readonly step: string },
    node: NodeId,
    question: string,
    payload: unknown,
  ): Promise<unknown> {
    const { clock, network } = this.#components;
    const query = { ...from, question, payload: payload ?? null };
    const transport = node === network.self ? this.#loopback : network;
    const startedMs = clock.monotonic();
    for (;;) {
      try {
        return await askPeer(transport, node, queryMethod, query, { timeoutMs: TIMEOUT_MS });
      } catch (error) {
        const isEarly = error instanceof MeshError && error.code === "UNAVAILABLE";
        const waitedMs = clock.monotonic() - startedMs;
        if (!isEarly || waitedMs >= PATIENCE_MS) throw forwardedError(error, node);
        await sleep(clock, pollPauseMs(waitedMs));
      }
    }
  }

  /** Answers only nodes whose step is running or being undone, in an operation signed by an authorised user. */
  answer(from: NodeId, request: Query): Promise<unknown> {
    return this.#inFlight.run(from, async () => {
      const answer = this.#answers.get(request.question);
      if (answer === undefined) throw new MeshError("UNIMPLEMENTED", "This node does not support the query");
      const { isUndoing, operation } = await this.#activeStep(from, request);
      const steps = operation.plan.steps.filter(({ node }) => node === from);
      const asker = { node: from, operation: operation.id, isUndoing, steps };
      return (await answer(request.payload, asker)) ?? null;
    });
  }

  /**
   * A step runs only until its operation ends. It may be undone later, if its node was unreachable or another side of a
   * partition reached a different result.
   *
   * @throws MeshError PERMISSION_DENIED; UNAVAILABLE if the step may already have started
   */
  async #activeStep(
    from: NodeId,
    { operation: id, step: stepId }: { readonly operation: string; readonly step: string },
  ): Promise<{ readonly operation: StoredOperation; readonly isUndoing: boolean }> {
    const { store } = this.#components;
    const operation = store.get(id);
    const step = operation?.plan.steps.find((each) => each.id === stepId);
    if (operation !== undefined && step?.node !== from) {
      throw new MeshError("PERMISSION_DENIED", "Only the node that runs an active step may send queries");
    }
    const state = step && store.outcome(id, step)?.state;
    const isRunning = state === "running" && !hasEnded(store.run(id));
    if (operation === undefined || !(isRunning || state === "undoing")) {
      throw new MeshError("UNAVAILABLE", "This node has not yet seen the step become active");
    }
    const objection = await objectionTo(this.#components, operation);
    if (objection !== undefined) throw new MeshError("PERMISSION_DENIED", objection);
    return { operation, isUndoing: state === "undoing" };
  }
}
