import { serveMethod } from "@pi-controller/mesh";
import { type Logger, SerialQueue, type Service, type Unsubscribe } from "@pi-controller/runtime";
import {
  fieldError,
  isConfirmedBy,
  type NodeId,
  type TimePolicy,
  type TimeSource,
} from "@pi-controller/schema";
import { AGREEMENT_MS, type ClockStanding, type MajorityClock } from "../statements/majority-clock.ts";
import { type ClockNote, noteAtStart, readNote } from "./clock-note.ts";
import { RetentionClock } from "./retention-clock.ts";
import { askForTime, MAX_ASKED, timeFromReports, timeMethod } from "./time-reports.ts";
import { VotingClocks, type VotingClocksComponents } from "./voting-clocks.ts";

/** Even a mesh without a time server waits this long after a start, for its network and a node that kept running. */
const OFFLINE_WAIT_MS = 2 * 60_000;
const OVERDUE_AFTER_MS = 10 * 60_000;
/** A time server that has answered within this time is expected to come back. */
const LATELY_MS = 30 * 24 * 3_600_000;
/** How often a node that is not waiting looks at its machine's sources. */
const PROBE_EVERY_MS = 60_000;
/** Rarely, to spare the card. A restart only delays the deletion of old data by this much. */
const SAVE_EVERY_MS = 6 * 3_600_000;
const RETRY_SAVE_MS = 60_000;

/** What has set a machine's clock since its boot. */
export type MachineSource =
  | { readonly source: "battery-clock" }
  /** `atMs` is the server's last answer, in Unix ms. */
  | { readonly source: "time-server"; readonly atMs: number };

/** The port for what a machine knows about its clock. */
export interface ClockMachine {
  readonly bootId: string;
  uptimeMs(): number;
  /** Never rejects. @param options.isUrgent whether a fresh answer is worth running a program */
  source(options: { readonly isUrgent: boolean }): Promise<MachineSource | undefined>;
  /** The `ClockNote` as it was at the start; undefined if there is none. */
  readonly note: string | undefined;
  /** Replaces the note atomically and durably. */
  saveNote(text: string): Promise<void>;
}

export interface TimeConfirmationComponents extends VotingClocksComponents {
  readonly logger: Logger;
  readonly machine: ClockMachine;
  readonly nodeClock: MajorityClock;
  /** The other members that are alive. */
  readonly others: () => readonly NodeId[];
  readonly policy: () => TimePolicy;
  /** Called once, when the node has waited for ten minutes. */
  readonly onOverdue: () => void;
}

export interface TimeStatus {
  /** Null while the node waits for the time. */
  readonly source: TimeSource | null;
  /** Whether it has waited for more than ten minutes. */
  readonly isOverdue: boolean;
}

/**
 * Decides whether the node's time can be acted on. A Pi boots with the last time that it saved, so after a boot the node waits
 * until something confirms the time. Features see the result through `NodeClock`. It has no timer: call `check` every few seconds.
 */
export class TimeConfirmation implements Service, ClockStanding {
  readonly name = "time confirmation";
  readonly #components: TimeConfirmationComponents;
  readonly #voters: VotingClocks;
  readonly #retention: RetentionClock;
  readonly #saves = new SerialQueue();
  #note: ClockNote;
  /** The machine's wall clock minus its monotonic clock, at the last check. */
  #machineOffsetMs: number;
  /** On the monotonic clock. */
  readonly #due = { probeMs: -Infinity, saveMs: Infinity, ownClockMs: Infinity };
  #askedCount = 0;
  #othersHadTimeServer = false;
  #wasOverdue = false;
  #isChecking = false;
  #isRunning = false;
  #stopServing: Unsubscribe | undefined;

  constructor(components: TimeConfirmationComponents) {
    const { clock, machine, nodeClock } = components;
    const now = () => nodeClock.now();
    this.#components = components;
    this.#voters = new VotingClocks(components);
    this.#note = noteAtStart(machine.note, {
      bootId: machine.bootId,
      uptimeMs: machine.uptimeMs(),
      nowMs: now(),
    });
    this.#retention = new RetentionClock({ now, monotonic: () => clock.monotonic() }, this.#note.retentionMs);
    this.#machineOffsetMs = clock.now() - clock.monotonic();
  }

  /** Start it before anything that reads the node's time. It waits for neither the disk nor the network. */
  async start(): Promise<void> {
    const { clock, logger, machine, network, nodeClock } = this.#components;
    const { bootedAtMs } = this.#note;
    this.#isRunning = true;
    nodeClock.judgeBy(this);
    if (bootedAtMs !== undefined) nodeClock.correct(bootedAtMs + machine.uptimeMs());
    this.#stopServing = serveMethod(network, timeMethod, () => ({
      // Not the majority's time, or a vote would come back to its sender and count twice.
      nowMs: Math.max(0, clock.monotonic() + nodeClock.ownOffsetMs()),
      source: this.status().source,
      runningMs: this.#runningMs(),
      hadTimeServer: this.#hadTimeServer(),
    }));
    if (this.isWaiting())
      logger.info({}, "The machine has booted, so schedules wait until the time is confirmed");
    this.#due.ownClockMs = clock.monotonic() + OFFLINE_WAIT_MS;
    this.#due.saveMs = clock.monotonic() + SAVE_EVERY_MS;
    if (readNote(machine.note)?.bootId !== machine.bootId) void this.#save();
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    this.#stopServing?.();
    await this.#saves.drained();
  }

  status(): TimeStatus {
    const source = this.#components.nodeClock.isKnown() ? this.#note.source : null;
    return { source, isOverdue: source === null && this.#runningMs() >= OVERDUE_AFTER_MS };
  }

  isWaiting(): boolean {
    return this.#note.source === null;
  }

  isConfirmed(): boolean {
    return isConfirmedBy(this.status().source);
  }

  isSteady(): boolean {
    return this.#retention.isSteady();
  }

  retentionNow(): number {
    return this.#retention.now();
  }

  reportedNow(node: NodeId): number | undefined {
    return this.#voters.reportedNow(node);
  }

  voters(ownOffsetMs: number): ReadonlyMap<NodeId, number> {
    return this.isWaiting() ? this.#components.clocks() : this.#voters.select(ownOffsetMs);
  }

  /**
   * Uses the time that a person has given, unless a time server sets this machine's clock.
   *
   * @param timeMs Unix time
   * @throws MeshError INVALID_ARGUMENT for a time before this program was built
   */
  async confirm(timeMs: number): Promise<void> {
    if (!this.#components.nodeClock.isAfterBuild(timeMs))
      throw fieldError(
        "Invalid time: time",
        "time",
        "must be the current time, but is before this version was built",
      );
    if (this.status().source === "time-server") return;
    this.#use("person", timeMs);
    await this.#saves.drained();
  }

  /** Looks for a source of the time. Does nothing while an earlier check is running. */
  async check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      await this.#checkMachine();
      await this.#checkOthers();
      if (this.#isRunning) this.#finishCheck();
    } finally {
      this.#isChecking = false;
    }
  }

  async #checkMachine(): Promise<void> {
    const { clock, machine, nodeClock } = this.#components;
    const offsetMs = clock.now() - clock.monotonic();
    const wasSet = Math.abs(offsetMs - this.#machineOffsetMs) > AGREEMENT_MS;
    this.#machineOffsetMs = offsetMs;
    const isUrgent = wasSet || this.isWaiting();
    if (!isUrgent && clock.monotonic() < this.#due.probeMs) return;
    this.#due.probeMs = clock.monotonic() + PROBE_EVERY_MS;
    const found = await machine.source({ isUrgent });
    if (!nodeClock.isAfterBuild(clock.now())) return;
    const { bootedAtMs, source } = this.#note;
    if (found?.source === "time-server") {
      this.#note = { ...this.#note, timeServerAtMs: found.atMs };
      if (source !== "time-server") this.#use("time-server");
    } else if (found !== undefined && !isConfirmedBy(source)) {
      this.#use("battery-clock");
    } else if (wasSet && (source === null || source === "own-clock" || bootedAtMs !== undefined)) {
      this.#use("clock-set");
    }
  }

  async #checkOthers(): Promise<void> {
    const { nodeClock } = this.#components;
    const { source } = this.#note;
    if (source === null) await this.#askOthers();
    else if (await this.#voters.review({ source, offsetMs: nodeClock.ownOffsetMs() })) {
      nodeClock.compareAgain();
      this.#followTimeServer();
    }
  }

  /** A node that gave up waiting is behind by its outage, so it still catches up with one that reaches a time server later. */
  #followTimeServer(): void {
    const { clock, nodeClock } = this.#components;
    // One member must not be able to overrule a majority.
    if (this.#note.source !== "own-clock" || nodeClock.agreedNow() !== undefined) return;
    const offsetMs = this.#voters.timeServerOffsetMs();
    if (offsetMs !== undefined && offsetMs > nodeClock.ownOffsetMs())
      this.#use("node", offsetMs + clock.monotonic());
  }

  async #askOthers(): Promise<void> {
    const { clock, nodeClock, others } = this.#components;
    const nodes = others();
    // In turn, so that a large mesh finds its few nodes that know the time.
    const first = this.#askedCount % Math.max(nodes.length, 1);
    const asked = [...nodes.slice(first), ...nodes.slice(0, first)].slice(0, MAX_ASKED);
    this.#askedCount += asked.length;
    const answers = await Promise.all(asked.map((node) => askForTime(this.#components, node)));
    const reports = answers.filter((answer) => answer !== undefined);
    this.#othersHadTimeServer ||= reports.some(({ hadTimeServer }) => hadTimeServer);
    // A single member must not be able to turn the time back, which would revive expired tokens.
    const possible = reports.filter(({ offsetMs }) =>
      nodeClock.isPossible(offsetMs + clock.monotonic() + AGREEMENT_MS),
    );
    const found = timeFromReports(possible, {
      runningMs: this.#runningMs(),
      acceptsOwnClock: this.#acceptsOwnClock(),
    });
    if (found !== undefined && this.isWaiting()) this.#use(found.source, found.offsetMs + clock.monotonic());
  }

  #finishCheck(): void {
    const { clock, nodeClock, onOverdue, policy } = this.#components;
    const hasWaited = policy() === "continue" || clock.monotonic() >= this.#due.ownClockMs;
    if (this.isWaiting() && hasWaited && this.#acceptsOwnClock() && nodeClock.isAfterBuild(clock.now()))
      this.#use("own-clock", nodeClock.now());
    const { isOverdue, source } = this.status();
    if (isOverdue && !this.#wasOverdue) onOverdue();
    this.#wasOverdue = isOverdue;
    this.#retention.update({ isConfirmed: isConfirmedBy(source) });
    nodeClock.announce();
    if (clock.monotonic() >= this.#due.saveMs) void this.#save();
  }

  /** @param timeMs the current Unix time according to that source */
  #use(source: TimeSource, timeMs: number = this.#components.clock.now()): void {
    const { logger, machine, nodeClock } = this.#components;
    if (!this.#isRunning) return;
    const bootedAtMs = nodeClock.correct(timeMs) ? timeMs - machine.uptimeMs() : undefined;
    this.#note = { ...this.#note, source, bootedAtMs };
    this.#voters.reset();
    logger.info(
      { source },
      isConfirmedBy(source) ? "The time is confirmed" : "Using a time that may be wrong",
    );
    nodeClock.announce();
    void this.#save();
  }

  #acceptsOwnClock(): boolean {
    const policy = this.#components.policy();
    return policy === "auto" ? !this.#hadTimeServer() && !this.#othersHadTimeServer : policy === "continue";
  }

  #hadTimeServer(): boolean {
    const { timeServerAtMs = -Infinity } = this.#note;
    // The wall clock cannot answer this, because it is the one in doubt.
    return this.#components.nodeClock.retentionNow() - timeServerAtMs < LATELY_MS;
  }

  #runningMs(): number {
    return this.#components.machine.uptimeMs() - this.#note.startedUptimeMs;
  }

  /** Never rejects. With an outdated note, the next start only waits for the time again. */
  async #save(): Promise<void> {
    const { clock, logger, machine } = this.#components;
    this.#due.saveMs = clock.monotonic() + SAVE_EVERY_MS;
    try {
      await this.#saves.run(() =>
        machine.saveNote(JSON.stringify({ ...this.#note, retentionMs: this.#retention.now() })),
      );
    } catch (error) {
      this.#due.saveMs = clock.monotonic() + RETRY_SAVE_MS;
      logger.debug({ error }, "Could not save the state of the clock");
    }
  }
}
