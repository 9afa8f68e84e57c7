import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import type { SelfReportSigner } from "@pi-controller/mesh";
import {
  type Clock,
  type Logger,
  repeat,
  type Service,
  type Timer,
  type Unsubscribe,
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
  readonly file: ContestFile;
  /** Asks for a sign of life at the API of a machine. @returns JSON, unchecked. @throws when nobody answers */
  readonly ask: (url: string, question: SignOfLifeQuestion, signal: AbortSignal) => Promise<unknown>;
  /** Nothing may be driven or acknowledged any more. @param others the machines that are this node as well */
  readonly onContested: (others: readonly NodeMachine[]) => void;
  /** It is decided: this machine stays the node and starts anew, or forgets its identity. */
  readonly onSettled: (outcome: "kept" | "dismissed") => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Whether this machine is the only one with its identity. It hears of another one from members that both are connected to,
 * or meets it on its own network. From then on it waits for somebody to decide which of them stays the node.
 */
export class OwnIdentity implements Service {
  readonly name = "own identity";
  readonly #components: OwnIdentityComponents;
  readonly #runs: Set<string>;
  readonly #stopped = new AbortController();
  readonly #timers: Timer[] = [];
  #unsubscribe: Unsubscribe | undefined;
  #isContested: boolean;
  #isSettled = false;
  #isMeeting = false;
  #noting: Promise<void> = Promise.resolve();

  /** Reads the file: `isContested` is known before anything starts. */
  constructor(components: OwnIdentityComponents) {
    this.#components = components;
    const contest = components.file.read();
    this.#isContested = contest !== undefined;
    this.#runs = new Set([components.run.id, ...(contest?.runs ?? [])]);
  }

  get isContested(): boolean {
    return this.#isContested;
  }

  async start(): Promise<void> {
    const { clock, duplicates, file, logger, run } = this.#components;
    const contest = file.read();
    if (contest !== undefined) {
      await file.write({ ...contest, runs: [...this.#runs] });
      duplicates.report(run.node, contest.signs);
    }
    this.#unsubscribe = duplicates.observe(() => this.#look());
    this.#timers.push(
      repeat(
        clock,
        () => ASK_INTERVAL_MS,
        () => this.#askOthers(),
        (error) => logger.warn({ error }, "Could not ask the other machine with this identity"),
      ),
    );
    this.#look();
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error("stopped"));
    this.#unsubscribe?.();
    for (const timer of this.#timers.splice(0)) timer.cancel();
    await this.#noting;
  }

  /** Somebody nearby says to be this node, at these URLs: perhaps it is true. */
  async meet(urls: readonly string[]): Promise<void> {
    // One at a time: anybody on the network can say so.
    if (this.#isMeeting) return;
    this.#isMeeting = true;
    try {
      for (const url of urls) await this.#meet(url);
    } finally {
      this.#isMeeting = false;
    }
  }

  async #meet(url: string): Promise<void> {
    const { ask, duplicates, logger, run, signer } = this.#components;
    const first = readSign(signer, run.node, run.answer(randomBytes(32).toString("hex")));
    if (first === undefined) return;
    try {
      const answer = signOfLifeAnswerSchema.parse(
        await ask(url, run.ask(first.digest), this.#stopped.signal),
      );
      const other = readSign(signer, run.node, answer.sign);
      if (other === undefined || other.machine.run === run.id) return;
      // Before the proof: it may have been decided already.
      await duplicates.adopt(answer.dismissals);
      duplicates.report(run.node, [first.sign, other.sign, run.answer(other.digest)]);
    } catch (error) {
      logger.debug({ error, url }, "No machine with this identity answers there");
    }
  }

  async #askOthers(): Promise<void> {
    if (!this.#isContested) return;
    const urls = this.#others().flatMap((machine) => machine.urls);
    await this.meet(urls.slice(0, 8));
  }

  #others(): readonly NodeMachine[] {
    const { duplicates, run } = this.#components;
    return (duplicates.of(run.node)?.machines ?? []).filter((machine) => !this.#runs.has(machine.run));
  }

  #look(): void {
    const { duplicates, run } = this.#components;
    if (this.#isSettled) return;
    const dismissals = duplicates.dismissalsOf(run.node);
    if (dismissals.some((dismissal) => this.#runs.has(dismissal.run))) {
      this.#isSettled = true;
      this.#beDismissed();
      return;
    }
    if (this.#isContested && dismissals.some(({ keep }) => this.#runs.has(keep))) {
      this.#isSettled = true;
      this.#beKept();
      return;
    }
    const duplicate = duplicates.of(run.node);
    if (duplicate?.machines.some((machine) => this.#runs.has(machine.run))) this.#contest(duplicate);
  }

  #contest({ signs }: Duplicate): void {
    if (this.#isContested) return;
    const { file, logger, onContested } = this.#components;
    this.#isContested = true;
    const others = this.#others();
    onContested(others);
    logger.error(
      { others },
      "Another machine runs with the identity of this node, as after its memory card was copied. The outputs of both go to " +
        "their safe states and cannot be driven. Decide on any page of the mesh which machine stays this node.",
    );
    this.#noting = file
      .write({ runs: [...this.#runs], signs: [...signs] })
      .catch((error: unknown) =>
        logger.warn({ error }, "Could not write down that this node runs on two machines"),
      );
  }

  #beKept(): void {
    const { file, logger, onSettled } = this.#components;
    logger.warn(
      {},
      "It was decided that this machine stays the node: it starts anew and drives its pins again",
    );
    file.remove().then(
      () => onSettled("kept"),
      (error: unknown) => logger.error({ error }, "Could not note that this machine stays the node"),
    );
  }

  #beDismissed(): void {
    const { clock, logger, onContested, onSettled } = this.#components;
    if (!this.#isContested) onContested(this.#others());
    this.#isContested = true;
    logger.warn(
      {},
      "It was decided that another machine stays this node: this one forgets its identity and can be set up anew",
    );
    this.#timers.push(clock.setTimer(() => onSettled("dismissed"), FAREWELL_MS));
  }
}

const contestSchema = z.object({
  /** Of this machine, since it became known that there is another one. */
  runs: z.array(runIdSchema),
  signs: z.array(signOfLifeSchema),
});
/** That this machine's identity is another one's, too, and nobody has decided yet whose it is. */
export type Contest = z.infer<typeof contestSchema>;

/** Keeps that over restarts: a node that starts in doubt drives nothing from the first moment. */
export class ContestFile {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** @returns undefined when there is none, or none that can be read: then the other machine is found again */
  read(): Contest | undefined {
    try {
      const parsed = contestSchema.safeParse(JSON.parse(readFileSync(this.#path, "utf8")));
      return parsed.success ? parsed.data : undefined;
    } catch {
      return undefined;
    }
  }

  async write(contest: Contest): Promise<void> {
    await writePrivateFile(this.#path, JSON.stringify(contest));
  }

  async remove(): Promise<void> {
    await rm(this.#path, { force: true });
  }
}
