import { randomBytes } from "node:crypto";
import {
  decodeJson,
  encodeJson,
  type Introduction,
  type Network,
  readPayload,
  type SelfReportSigner,
} from "@pi-controller/mesh";
import { type Clock, type Logger, RecentMap, type Service, type Timer } from "@pi-controller/runtime";
import { type NodeId, parseInput, type SignOfLife, signOfLifeSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { DuplicateRegistry } from "./duplicate-registry.ts";
import type { OwnRun } from "./own-run.ts";
import { type ReadSign, readSign } from "./sign-of-life.ts";

const KIND = "sign-of-life";
const METHOD = "identity.sign-of-life";
/**
 * Delays for challenging a node again after its run has changed. One that merely restarted keeps giving the same
 * answer, whereas two machines take turns, because a second connection to a peer is closed.
 */
const AGAIN_AFTER_MS = [250, 500, 1_000, 2_000, 4_000, 8_000, 12_000];
const TIMEOUT_MS = 2_000;

const questionSchema = z.object({
  kind: z.literal(KIND),
  challenge: z.string().regex(/^[0-9a-f]{64}$/),
  /** The sender's evidence, if any, that two machines use the queried node's identity. */
  signs: z.array(signOfLifeSchema).max(3).optional(),
});
const answerSchema = z.object({ sign: signOfLifeSchema });

type Requests = Pick<Network, "handle" | "request">;

export interface DuplicateWatchComponents {
  /** The introduction that this one extends. */
  readonly introduction: Introduction;
  readonly run: OwnRun;
  readonly signer: Pick<SelfReportSigner, "verify">;
  readonly duplicates: Pick<DuplicateRegistry, "of" | "report">;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface DuplicateWatch extends Introduction, Service {
  /** Registers the request handler. Call it before the network starts. */
  serve(network: Requests): void;
}

/** Checks whether a connected node is one machine or two: each connection begins with a sign of life. */
export function duplicateWatch(components: DuplicateWatchComponents): DuplicateWatch {
  const { introduction, run, signer, duplicates, clock, logger } = components;
  const runTracker = new RunTracker();
  const timers = new Set<Timer>();
  let network: Requests | undefined;

  function serve(served: Requests): void {
    network = served;
    network.handle(METHOD, async ({ payload }) => signOfLife(decodeJson(payload)));
  }

  async function stop(): Promise<void> {
    for (const timer of timers) timer.cancel();
    timers.clear();
  }

  async function introduce(peer: NodeId, ask: (payload: Uint8Array) => Promise<Uint8Array>): Promise<void> {
    await introduction.introduce(peer, ask);
    await meet(peer, ask);
  }

  async function answer(peer: NodeId, payload: Uint8Array): Promise<Uint8Array> {
    const question = decodeJson(payload);
    const isOurs =
      typeof question === "object" && question !== null && "kind" in question && question.kind === KIND;
    return isOurs ? signOfLife(question) : introduction.answer(peer, payload);
  }

  function signOfLife(payload: unknown): Uint8Array {
    const { challenge, signs } = parseInput(questionSchema, payload, "sign-of-life request");
    if (signs !== undefined) duplicates.report(run.node, signs);
    return encodeJson({ sign: run.answer(challenge) });
  }

  async function meet(peer: NodeId, ask: (payload: Uint8Array) => Promise<Uint8Array>): Promise<void> {
    const challenge = runTracker.challengeFor(peer);
    const signs = duplicates.of(peer)?.signs;
    const reply = await ask(encodeJson({ kind: KIND, challenge, signs }));
    const parsed = readPayload(answerSchema, reply);
    const sign = parsed && readSign(signer, peer, parsed.sign);
    if (sign === undefined || sign.challenge !== challenge) {
      logger.debug({ peer }, "A peer sent an invalid sign of life");
      return;
    }
    const found = runTracker.note(sign);
    if (found === "known") return;
    if (found === "another") askAgain(peer);
    else duplicates.report(peer, found);
  }

  function askAgain(peer: NodeId): void {
    for (const delayMs of AGAIN_AFTER_MS) {
      const timer = clock.setTimer(() => {
        timers.delete(timer);
        const served = network;
        if (served === undefined) return;
        meet(peer, (payload) => served.request(peer, METHOD, payload, { timeoutMs: TIMEOUT_MS })).catch(
          (error: unknown) => logger.debug({ error, peer }, "Could not get a sign of life from a node"),
        );
      }, delayMs);
      timers.add(timer);
    }
  }

  return { name: "duplicate watch", start: async () => {}, stop, serve, introduce, answer };
}

/** Limit on the nodes whose runs are remembered. A peer connects to far fewer. */
const MAX_NODES = 1_000;

/**
 * Tracks the runs of other nodes that this peer has seen. Each is challenged with the first sign of life of the
 * previous run. If an earlier run answers such a challenge, the node runs on two machines.
 */
export class RunTracker {
  /** The first sign of life from each of a node's last two runs. */
  readonly #runs = new RecentMap<NodeId, readonly ReadSign[]>(MAX_NODES);

  /** The next challenge for the node to sign. */
  challengeFor(node: NodeId): string {
    return this.#runs.get(node)?.at(-1)?.digest ?? randomBytes(32).toString("hex");
  }

  /**
   * Records an answer to `challengeFor`.
   *
   * @returns `another` if the run has changed; three signs of life if they prove that two runs overlap
   */
  note(sign: ReadSign): "known" | "another" | readonly SignOfLife[] {
    const { challenge, machine, node } = sign;
    const runs = this.#runs.get(node) ?? [];
    const last = runs.at(-1);
    if (last === undefined) {
      this.#runs.set(node, [sign]);
      return "known";
    }
    // A late answer to an earlier challenge proves nothing.
    if (last.machine.run === machine.run || challenge !== last.digest) return "known";
    const [before] = runs.length > 1 ? runs : [];
    this.#runs.set(node, [last, sign]);
    return before?.machine.run === machine.run ? [before.sign, last.sign, sign.sign] : "another";
  }
}
