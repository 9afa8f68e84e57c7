import type { Network } from "@pi-controller/mesh";
import {
  type Clock,
  errorCode,
  type Logger,
  type Random,
  sleep,
  type Unsubscribe,
} from "@pi-controller/runtime";
import { MeshError, parseInput, storageAdvice } from "@pi-controller/schema";
import type * as z from "zod";
import { type CallContext, DryRunPassed, type Implementation } from "./call-context.ts";
import { guardChange } from "./change-guard.ts";
import { ClientEpochs } from "./client-epochs.ts";
import { Follower, type FollowingComponents, type StreamReader } from "./following.ts";
import { Idempotency, nestedKey } from "./idempotency.ts";
import { answerCalls, type CallAnswererComponents } from "./mesh/call-answerer.ts";
import { callSender, type Forward } from "./mesh/call-sender.ts";
import { expectMember, type MeshNodes } from "./mesh/mesh-nodes.ts";
import {
  type Batch,
  type CallFacts,
  isUntimedCall,
  type ProcedureDefinition,
  takesKey,
} from "./procedure.ts";
import { demandRight } from "./right.ts";
import { within } from "./within.ts";

/** Runs procedures by their definitions. Features call it directly; edges go through the gateway. */
export interface Procedures {
  /** This peer's procedures, in the order in which features added them. */
  readonly definitions: readonly ProcedureDefinition[];
  /** Whether a call switches an output off, and so must pass every limit. @param input unchecked */
  turnsOff(definition: ProcedureDefinition, input: unknown): boolean;
  /**
   * Runs a procedure, here or on the node that its definition selects.
   *
   * @throws MeshError PERMISSION_DENIED; INVALID_ARGUMENT naming each wrong field; DEADLINE_EXCEEDED; UNAVAILABLE if that node
   *   is unreachable, NOT_FOUND if it does not exist, UNIMPLEMENTED if its version lacks the procedure; whatever the handler throws
   */
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    context: CallContext,
  ): Promise<z.output<Output>>;
  /**
   * Streams a procedure's changes at the reader's pace, until it is closed. Every poll verifies the caller again.
   *
   * @throws MeshError PERMISSION_DENIED, INVALID_ARGUMENT and NOT_FOUND as `call`. An unreachable node is reported to the reader
   */
  follow<Input extends z.ZodObject, Change>(
    definition: ProcedureDefinition<Input, z.ZodType<Batch<Change>>>,
    input: z.input<Input>,
    context: CallContext,
    reader: StreamReader<Change>,
  ): { close(): void };
}

export interface DispatcherComponents extends Omit<CallAnswererComponents, "find" | "run" | "turnsOff"> {
  readonly network: Pick<Network, "self" | "request" | "handle">;
  readonly nodes: MeshNodes;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** Time allowed for a poll of another node, on top of its waiting time. */
const POLL_ANSWERED_WITHIN_MS = 3_000;
/** How often a call that switches an output off is sent again while its node, or the link to it, is overloaded. */
const OFF_AGAIN_AFTER_MS = 100;
/** See sqlite.org/rescode.html. */
const SQLITE_FULL = 13;

/** Does the work that all procedures share: rights, validation, forwarding, idempotency and deadlines. */
export class Dispatcher implements Procedures {
  readonly #components: DispatcherComponents;
  readonly #forward: Forward;
  readonly #implementations = new Map<string, Implementation>();
  readonly #idempotency: Idempotency;
  readonly #epochs = new ClientEpochs();

  constructor(components: DispatcherComponents) {
    this.#components = components;
    this.#forward = callSender(components);
    this.#idempotency = new Idempotency(components);
  }

  get definitions(): readonly ProcedureDefinition[] {
    return [...this.#implementations.values()].map(({ definition }) => definition);
  }

  /** @throws Error when there is a procedure of that name already */
  add(implementations: readonly Implementation[]): void {
    for (const implementation of implementations) {
      const { name } = implementation.definition;
      if (this.#implementations.has(name)) throw new Error(`Duplicate procedure ${name}`);
      this.#implementations.set(name, implementation);
    }
  }

  turnsOff(definition: ProcedureDefinition, input: unknown): boolean {
    if (definition.isUrgent === true) return true;
    const isSpared = definition.turnsOff ?? definition.findsOutput;
    if (isSpared === undefined) return false;
    const { data } = definition.input.safeParse(input);
    if (data === undefined || !isSpared(data)) return false;
    return this.#implementations.get(definition.name)?.turnsOff?.(data) !== false;
  }

  /** Starts answering calls from other peers. May be called before the network starts. */
  serve(): Unsubscribe {
    return answerCalls({
      ...this.#components,
      find: (name) => this.#implementations.get(name)?.definition,
      turnsOff: (definition, input) => this.turnsOff(definition, input),
      run: (definition, input, context) =>
        this.#inTime(definition, context, (guarded) => this.#run(definition, input, guarded)),
    });
  }

  async call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    given: CallContext,
  ): Promise<z.output<Output>> {
    demandRight(definition, input, given);
    const { name } = definition;
    const parsed = parseInput(definition.input, input, `request ${name}`);
    const context = given.isNested ? nested(given, definition, parsed) : given;
    const node = definition.at?.(parsed);
    const isLocal = node === undefined || node === this.#components.network.self;
    if (context.isDryRun === true && definition.effect !== "read") {
      // Other nodes are not told of a dry run, and a handler that calls for another change has finished its checks.
      const runsHandler = isLocal && !given.isNested && this.#implementations.get(name)?.hasDryRun === true;
      await this.#inTime(definition, { ...context, idempotencyKey: undefined }, async (guarded) =>
        runsHandler ? this.#run(definition, parsed, guarded) : guarded.precondition?.(),
      );
      throw new DryRunPassed();
    }
    if (isLocal) {
      const run = (guarded: CallContext) => this.#run(definition, parsed, guarded);
      const timing = isUntimedCall(definition, parsed)
        ? { ...definition, isUntimed: true as const }
        : definition;
      return (await this.#inTime(timing, context, run)) as z.output<Output>;
    }
    const isAnswer = (output: unknown) =>
      this.#implementations.get(name)?.isAnswer?.(output, parsed) !== false;
    return this.#inTime(definition, context, async (guarded) => {
      if (guarded.precondition !== undefined) await guarded.precondition();
      const { clock } = this.#components;
      const deadlineMs = clock.monotonic() + guarded.timeoutMs;
      for (let { timeoutMs } = guarded; ; await sleep(clock, OFF_AGAIN_AFTER_MS)) {
        try {
          return await this.#forward(definition, {
            input,
            node,
            context: { ...guarded, timeoutMs },
            isAnswer,
          });
        } catch (error) {
          // The edges bound the calls that wait here, so the overloaded node needs no queue for them.
          timeoutMs = Math.floor(deadlineMs - clock.monotonic() - OFF_AGAIN_AFTER_MS);
          if (!isOverload(error) || timeoutMs < OFF_AGAIN_AFTER_MS || !this.turnsOff(definition, input))
            throw error;
        }
      }
    });
  }

  follow<Input extends z.ZodObject, Change>(
    definition: ProcedureDefinition<Input, z.ZodType<Batch<Change>>>,
    input: z.input<Input>,
    context: CallContext,
    reader: StreamReader<Change>,
  ): { close(): void } {
    demandRight(definition, input, context);
    const { network, nodes } = this.#components;
    const parsed = parseInput(definition.input, input, `request ${definition.name}`);
    const node = definition.at?.(parsed) ?? network.self;
    expectMember(nodes, node);
    const poll: FollowingComponents<Change>["poll"] = (poll, signal) => {
      const timeoutMs = poll.waitMs + poll.gatherMs + POLL_ANSWERED_WITHIN_MS;
      return this.call(definition, { ...input, ...poll }, { ...context, signal, timeoutMs });
    };
    const continues = (from: string, to: string) => definition.continues?.(from, to) !== false;
    const follower = new Follower({ ...this.#components, reader, poll, continues }, node);
    follower.start();
    return { close: () => follower.close() };
  }

  /** @param input parsed already */
  async #run({ name }: Pick<ProcedureDefinition, "name">, input: unknown, context: CallContext) {
    const implementation = this.#implementations.get(name);
    if (implementation === undefined) {
      throw new MeshError("UNIMPLEMENTED", `This node does not support ${name}`);
    }
    const { definition } = implementation;
    this.#epochs.admit(context);
    const answer = async ({ precondition, ...given }: CallContext): Promise<unknown> => {
      if (precondition !== undefined) await precondition();
      try {
        return await implementation.run(input, { ...given, isNested: true });
      } catch (error) {
        const { network, nodes } = this.#components;
        throw explainDiskError(error, nodes.nameOf(network.self));
      }
    };
    if (definition.isPart === true) return answer(context);
    // Output that breaks its schema is a defect: the edge logs the error and hides it from the client.
    const run = async (given: CallContext) => definition.output.parse(await answer(given));
    const isRemembered =
      context.idempotencyKey !== undefined && takesKey(definition) && definition.idempotency !== "handler";
    return isRemembered ? this.#once({ name, input }, context, run) : run(context);
  }

  /** Runs a request once per idempotency key. A repeated request gets the same output and the same facts, such as the revision. */
  async #once(request: object, context: CallContext, run: (context: CallContext) => Promise<unknown>) {
    const { asSent, ifMatch = null, tell } = context;
    const result = await this.#idempotency.once(context, asSent ?? { ...request, ifMatch }, async () => {
      const facts: CallFacts = {};
      const output = await run({
        ...context,
        tell(told) {
          Object.assign(facts, told);
          tell?.(told);
        },
      });
      return { output, facts };
    });
    tell?.(result.facts);
    return result.output;
  }

  /** Enforces the deadline, even if a disk, hardware or another node hangs. */
  #inTime<T>(
    definition: ProcedureDefinition,
    context: CallContext,
    run: (context: CallContext) => Promise<T>,
  ): Promise<T> {
    const { clock } = this.#components;
    const work = guardChange(clock, definition, context, run);
    if (definition.isUntimed === true) return work;
    const isRead = definition.effect === "read" || definition.http?.method === "GET";
    const what = isRead ? "The request" : "The request may still take effect: it";
    return within(clock, Math.ceil(context.timeoutMs), what, work, "DEADLINE_EXCEEDED");
  }
}

/** The context for a call that a handler makes. It gets its own idempotency key, and no preconditions or facts of the outer call. */
function nested(
  { idempotencyKey: key, asSent: _asSent, ifMatch: _ifMatch, tell: _tell, ...context }: CallContext,
  { name, isPart }: Pick<ProcedureDefinition, "name" | "isPart">,
  input: unknown,
): CallContext {
  const isOwn = key !== undefined && isPart !== true;
  return { ...context, idempotencyKey: isOwn ? nestedKey(key, { name, input }) : key };
}

/** Unlike a full disk or a quota, an overload passes by itself. */
function isOverload(error: unknown): boolean {
  return (
    error instanceof MeshError &&
    error.code === "RESOURCE_EXHAUSTED" &&
    error.details.retryAfterMs !== undefined
  );
}

/** Any handler can run into a full or read-only disk, which is no internal error. @returns other errors unchanged */
function explainDiskError(error: unknown, nodeName: string): unknown {
  const code = errorCode(error);
  const isDatabaseFull =
    code === "ERR_SQLITE_ERROR" && (error as { errcode?: number }).errcode === SQLITE_FULL;
  const isFull = isDatabaseFull || code === "ENOSPC" || code === "EDQUOT";
  if (!isFull && code !== "EROFS") return error;
  const { is, remedy } = storageAdvice[isFull ? "full" : "read-only"];
  return new MeshError(
    isFull ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE",
    `The disk of ${nodeName} ${is}. ${remedy}`,
    {
      cause: error,
      ...(isFull && { reason: "DISK_FULL" }),
      manual: "guides/disks#full-or-read-only",
    },
  );
}
