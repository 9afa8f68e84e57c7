import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import type { SelfReportSigner } from "@pi-controller/mesh";
import {
  type Clock,
  type Logger,
  repeat,
  type Service,
  Subscriptions,
  writePrivateFile,
} from "@pi-controller/runtime";
import {
  type NodeMachine,
  runIdSchema,
  type SignOfLifeQuestion,
  signOfLifeAnswerSchema,
  signOfLifeSchema,
} from "@pi-controller/schema";
import * as z from "zod";
import type { Duplicate, Duplicates } from "./duplicates.ts";
import type { OwnRun } from "./own-run.ts";
import { readSign } from "./sign-of-life.ts";

/** While nobody has decided, the machines ask each other whether somebody has. */
const ASK_INTERVAL_MS = 3_000;
/** For so long a machine that has to go still tells the other one of the decision. */
const FAREWELL_MS = 10_000;

export interface OwnIdentityComponents {
  readonly run: OwnRun;
  readonly duplicates: Duplicates;
  readonly signer: Pick<SelfReportSigner, "verify">;
  /** Asks for a sign of life at the API of a machine. @returns JSON, unchecked. @throws when nobody answers */
  readonly ask: (url: string, question: SignOfLifeQuestion, signal: AbortSignal) => Promise<unknown>;
  /** Nothing may be driven or acknowledged any more. @param others the machines that are this node as well */
  readonly onContested: (others: readonly NodeMachine[]) => void;
  /** It is decided: this machine stays the node and starts anew, or forgets its identity. */
  readonly onSettled: (outcome: "kept" | "dismissed") => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface OwnIdentity extends Service {
  /** Whether it has been in doubt since before this start: known before anything starts. */
  readonly isContested: boolean;
  /** Somebody nearby says to be this node, at these URLs: perhaps it is true. */
  meet(urls: readonly string[]): Promise<void>;
}

/**
 * Whether this machine is the only one with its identity. It hears of another one from members that both are connected to,
 * or meets it on its own network. From then on it waits for somebody to decide which of them stays the node.
 */
export function ownIdentity(components: OwnIdentityComponents, contestPath: string): OwnIdentity {
  const { run, duplicates, signer, ask, onContested, onSettled, clock, logger } = components;
  const earlier = readContest(contestPath);
  const runs = new Set([run.id, ...(earlier?.runs ?? [])]);
  const stopped = new AbortController();
  const subscriptions = new Subscriptions();
  let isContested = earlier !== undefined;
  let isSettled = false;
  let isMeeting = false;
  let noting: Promise<void> = Promise.resolve();

  async function start(): Promise<void> {
    const contest = readContest(contestPath);
    if (contest !== undefined) {
      await writeContest(contestPath, { ...contest, runs: [...runs] });
      duplicates.report(run.node, contest.signs);
    }
    const onError = (error: unknown) =>
      logger.warn({ error }, "Could not ask the other machine with this identity");
    subscriptions.add(duplicates.observe(look), repeat(clock, ASK_INTERVAL_MS, askOthers, onError));
    look();
  }

  async function stop(): Promise<void> {
    stopped.abort(new Error("stopped"));
    subscriptions.end();
    await noting;
  }

  async function meet(urls: readonly string[]): Promise<void> {
    // One at a time: anybody on the network can say so.
    if (isMeeting) return;
    isMeeting = true;
    try {
      for (const url of urls) await meetAt(url);
    } finally {
      isMeeting = false;
    }
  }

  async function meetAt(url: string): Promise<void> {
    const first = readSign(signer, run.node, run.answer(randomBytes(32).toString("hex")));
    if (first === undefined) return;
    try {
      const answer = signOfLifeAnswerSchema.parse(await ask(url, run.ask(first.digest), stopped.signal));
      const other = readSign(signer, run.node, answer.sign);
      if (other === undefined || other.machine.run === run.id) return;
      // Before the proof: it may have been decided already.
      await duplicates.adopt(answer.dismissals);
      duplicates.report(run.node, [first.sign, other.sign, run.answer(other.digest)]);
    } catch (error) {
      logger.debug({ error, url }, "No machine with this identity answers there");
    }
  }

  async function askOthers(): Promise<void> {
    if (!isContested) return;
    const urls = otherMachines().flatMap((machine) => machine.urls);
    await meet(urls.slice(0, 8));
  }

  function otherMachines(): readonly NodeMachine[] {
    return (duplicates.of(run.node)?.machines ?? []).filter((machine) => !runs.has(machine.run));
  }

  function look(): void {
    if (isSettled) return;
    const dismissals = duplicates.dismissalsOf(run.node);
    if (dismissals.some((dismissal) => runs.has(dismissal.run))) {
      isSettled = true;
      beDismissed();
      return;
    }
    if (isContested && dismissals.some(({ keep }) => runs.has(keep))) {
      isSettled = true;
      beKept();
      return;
    }
    const duplicate = duplicates.of(run.node);
    if (duplicate?.machines.some((machine) => runs.has(machine.run))) beContested(duplicate);
  }

  function beContested({ signs }: Duplicate): void {
    if (isContested) return;
    isContested = true;
    const others = otherMachines();
    onContested(others);
    logger.error(
      { others },
      "Another machine runs with the identity of this node, as after its memory card was copied. The outputs of both go to " +
        "their safe states and cannot be driven. Decide on any page of the mesh which machine stays this node.",
    );
    noting = writeContest(contestPath, { runs: [...runs], signs: [...signs] }).catch((error: unknown) =>
      logger.warn({ error }, "Could not write down that this node runs on two machines"),
    );
  }

  function beKept(): void {
    logger.warn(
      {},
      "It was decided that this machine stays the node: it starts anew and drives its pins again",
    );
    rm(contestPath, { force: true }).then(
      () => onSettled("kept"),
      (error: unknown) => logger.error({ error }, "Could not note that this machine stays the node"),
    );
  }

  function beDismissed(): void {
    if (!isContested) onContested(otherMachines());
    isContested = true;
    logger.warn(
      {},
      "It was decided that another machine stays this node: this one forgets its identity and can be set up anew",
    );
    subscriptions.add(clock.setTimer(() => onSettled("dismissed"), FAREWELL_MS));
  }

  return { name: "own identity", isContested: earlier !== undefined, start, stop, meet };
}

const contestSchema = z.object({
  /** Of this machine, since it became known that there is another one. */
  runs: z.array(runIdSchema),
  signs: z.array(signOfLifeSchema),
});
/** That this machine's identity is another one's, too, and nobody has decided yet whose it is. */
type Contest = z.infer<typeof contestSchema>;

/**
 * A file keeps that over restarts: a node that starts in doubt drives nothing from the first moment.
 *
 * @returns undefined when there is none, or none that can be read: then the other machine is found again
 */
function readContest(path: string): Contest | undefined {
  try {
    return contestSchema.parse(JSON.parse(readFileSync(path, "utf8")));
  } catch {
    return undefined;
  }
}

function writeContest(path: string, contest: Contest): Promise<void> {
  return writePrivateFile(path, JSON.stringify(contest));
}
