import { randomBytes } from "node:crypto";
import type { StateValue } from "@pi-controller/feature/state";
import type { SelfReportSigner } from "@pi-controller/mesh";
import { type Clock, type Logger, repeat, type Service, Subscriptions } from "@pi-controller/runtime";
import { type NodeMachine, type SignOfLifeQuestion, signOfLifeAnswerSchema } from "@pi-controller/schema";
import type { Contest } from "./contest.ts";
import type { Duplicate, DuplicateRegistry } from "./duplicate-registry.ts";
import type { OwnRun } from "./own-run.ts";
import { readSign } from "./sign-of-life.ts";

/** How often the machines ask each other for a decision, until there is one. */
const ASK_INTERVAL_MS = 3_000;
/** How long a dismissed machine keeps running, so that the other one can learn the decision from it. */
const DISMISSAL_DELAY_MS = 10_000;

export interface IdentityConflictMonitorComponents {
  readonly run: OwnRun;
  readonly contestFile: StateValue<Contest>;
  readonly duplicates: DuplicateRegistry;
  readonly signer: Pick<SelfReportSigner, "verify">;
  /**
   * Requests a sign of life from a machine's API.
   *
   * @returns unvalidated JSON
   * @throws if there is no answer
   */
  readonly ask: (url: string, question: SignOfLifeQuestion, signal: AbortSignal) => Promise<unknown>;
  /**
   * Called when a conflict is found. From then on, nothing may be driven or acknowledged.
   *
   * @param others the other machines with this identity
   */
  readonly onContested: (others: readonly NodeMachine[]) => void;
  /** Called with the decision: this machine either keeps the identity and restarts, or discards it. */
  readonly onSettled: (outcome: "kept" | "dismissed") => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Watches for another machine with this node's identity. It learns of one from members that both are connected to, or finds it
 * on the local network. From then on it waits for an admin to decide which machine keeps the identity.
 */
export class IdentityConflictMonitor implements Service {
  readonly name = "own identity";
  readonly #components: IdentityConflictMonitorComponents;
  /** This machine's runs since the conflict became known. */
  readonly #runs: Set<string>;
  readonly #stopped = new AbortController();
  readonly #subscriptions = new Subscriptions();
  #isContested = false;
  #isSettled = false;
  #isMeeting = false;

  constructor(components: IdentityConflictMonitorComponents) {
    this.#components = components;
    this.#runs = new Set([components.run.id]);
  }

  /** Whether a conflict dates from before this run. An unreadable file counts, since only a conflict creates it. */
  async wasContested(): Promise<boolean> {
    this.#isContested ||= await this.#components.contestFile.read().then(Boolean, () => true);
    return this.#isContested;
  }

  /** The run of this machine that an admin has dismissed. It is an earlier one if the machine has restarted during the conflict. */
  dismissedRun(): string | undefined {
    const { duplicates, run } = this.#components;
    return duplicates.dismissalsOf(run.node).find((dismissal) => this.#runs.has(dismissal.run))?.run;
  }

  /** The file must be loaded by now. */
  async start(): Promise<void> {
    const { contestFile, duplicates, onSettled, run } = this.#components;
    const contest = contestFile.get();
    // The file was unreadable, and has been moved away. Only a restart releases the pins.
    if (contest === undefined && this.#isContested) return onSettled("kept");
    if (contest !== undefined) {
      this.#isContested = true;
      for (const earlier of contest.runs) this.#runs.add(earlier);
      await contestFile.set({ ...contest, runs: [...this.#runs] });
      duplicates.report(run.node, contest.signs);
    }
    this.#subscriptions.add(duplicates.observe(() => this.#update()));
    if (this.#isContested) this.#keepAsking();
    this.#update();
  }

  async stop(): Promise<void> {
    this.#stopped.abort(new Error("stopped"));
    this.#subscriptions.end();
    await this.#components.contestFile.settled();
  }

  /** Checks an unverified claim that a machine at these URLs has this node's identity. */
  async meet(urls: readonly string[]): Promise<void> {
    // One at a time, because anybody on the network can make this claim.
    if (this.#isMeeting || this.#isSettled) return;
    this.#isMeeting = true;
    try {
      for (const url of urls) await this.#meetAt(url);
    } finally {
      this.#isMeeting = false;
    }
  }

  async #meetAt(url: string): Promise<void> {
    const { ask, duplicates, logger, run, signer } = this.#components;
    const first = readSign(signer, run.node, run.answer(randomBytes(32).toString("hex")));
    if (first === undefined) return;
    try {
      const answer = signOfLifeAnswerSchema.parse(
        await ask(url, run.ask(first.digest), this.#stopped.signal),
      );
      const other = readSign(signer, run.node, answer.sign);
      if (other === undefined || other.machine.run === run.id) return;
      // Adopt decisions before reporting the proof, because the conflict may have been resolved already.
      await duplicates.adopt(answer.dismissals);
      duplicates.report(run.node, [first.sign, other.sign, run.answer(other.digest)]);
    } catch (error) {
      logger.debug({ error, url }, "No machine with this identity responded at the URL");
    }
  }

  #keepAsking(): void {
    const { clock, logger } = this.#components;
    const onError = (error: unknown) =>
      logger.warn({ error }, "Could not contact the other machine with this identity");
    this.#subscriptions.add(repeat(clock, ASK_INTERVAL_MS, () => this.#askOthers(), onError));
  }

  async #askOthers(): Promise<void> {
    const urls = this.#otherMachines().flatMap((machine) => machine.urls);
    await this.meet(urls.slice(0, 8));
  }

  #otherMachines(): readonly NodeMachine[] {
    const { duplicates, run } = this.#components;
    return (duplicates.of(run.node)?.machines ?? []).filter((machine) => !this.#runs.has(machine.run));
  }

  #update(): void {
    const { duplicates, run } = this.#components;
    if (this.#isSettled) return;
    const dismissals = duplicates.dismissalsOf(run.node);
    if (this.dismissedRun() !== undefined) {
      this.#isSettled = true;
      this.#giveUpIdentity();
      return;
    }
    if (this.#isContested && dismissals.some(({ keep }) => this.#runs.has(keep))) {
      this.#isSettled = true;
      this.#keepIdentity();
      return;
    }
    const duplicate = duplicates.of(run.node);
    if (duplicate?.machines.some((machine) => this.#runs.has(machine.run))) this.#becomeContested(duplicate);
  }

  #becomeContested({ signs }: Duplicate): void {
    const { contestFile, logger, onContested } = this.#components;
    if (this.#isContested) return;
    this.#isContested = true;
    this.#keepAsking();
    const others = this.#otherMachines();
    onContested(others);
    logger.error(
      { others },
      "Another machine has the identity of this node, probably because a memory card was copied. The outputs of both go to " +
        "their safe states and cannot be driven. Choose which machine to keep in the web UI of any node.",
    );
    contestFile
      .set({ runs: [...this.#runs], signs: [...signs] })
      .catch((error: unknown) =>
        logger.warn({ error }, "Could not record that this node runs on two machines"),
      );
  }

  #keepIdentity(): void {
    const { contestFile, logger, onSettled } = this.#components;
    logger.warn(
      {},
      "This machine was chosen to keep the node's identity: restarting to drive its pins again",
    );
    contestFile.set(undefined).then(
      () => onSettled("kept"),
      (error: unknown) =>
        logger.error({ error }, "Could not record that this machine keeps the node's identity"),
    );
  }

  #giveUpIdentity(): void {
    const { clock, logger, onContested, onSettled } = this.#components;
    if (!this.#isContested) onContested(this.#otherMachines());
    this.#isContested = true;
    logger.warn(
      {},
      "Another machine was chosen to keep the node's identity: erasing it here, so that this machine can be set up again",
    );
    this.#subscriptions.add(clock.setTimer(() => onSettled("dismissed"), DISMISSAL_DELAY_MS));
  }
}
