import { type Clock, type Logger, repeat, SerialQueue, type Timer } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import {
  MAX_TERMINAL_INPUT_BYTES,
  type TerminalEnd,
  type TerminalOutput,
  type TerminalSize,
} from "../contract/terminal.ts";
import type { RunExit, Runner } from "../runner/runner.ts";
import type { Ticket } from "./ticket.ts";

export type TerminalRunner = Pick<
  Runner,
  | "extend"
  | "feed"
  | "list"
  | "readOutput"
  | "releaseOutput"
  | "remove"
  | "resize"
  | "start"
  | "stop"
  | "wait"
  | "write"
>;

export interface ShellSessionComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly runner: TerminalRunner;
  /** Called once, when the shell's processes are gone. */
  readonly onEnded: (end: TerminalEnd) => void;
  /** Called once the client has stopped reading an ended session, which can then be forgotten. */
  readonly onAbandoned: () => void;
}

export interface ShellSessionOptions {
  readonly runId: string;
  readonly idleLimitMs: number;
}

/** Clients poll every few seconds, so this outlasts a short network failure. */
export const DISCONNECT_LIMIT_MS = 60_000;
export const TIME_LIMIT_MS = 12 * 3_600_000;
const CHECK_INTERVAL_MS = 10_000;
/** The runner kills the shell this long after the last check, in case the peer has crashed or hangs. */
const LEASE_MS = 90_000;

const LOGIN_SHELL = "cd; if command -v bash >/dev/null; then exec bash --login; fi; exec sh -l";
/** Without a history file, the shell stores nothing that was typed. */
const ENVIRONMENT = { TERM: "xterm-256color", HISTFILE: "/dev/null" };

/** One terminal on this node: a run with a pseudo-terminal, which ends when it is idle or nobody reads it. */
export class ShellSession {
  readonly #components: ShellSessionComponents;
  readonly #runId: string;
  readonly #idleLimitMs: number;
  readonly #writes = new SerialQueue();
  #checks: Timer | undefined;
  /** Bytes of input that the shell has been given. */
  #inputOffset = 0;
  #activeAtMs = 0;
  #readAtMs = 0;
  /** Why this session stopped the shell, if it did. */
  #stopReason: TerminalEnd["reason"] | undefined;
  #ended: Promise<TerminalEnd> | undefined;
  #hasEnded = false;
  #isPiped = false;
  #isCommand = false;

  constructor(components: ShellSessionComponents, { idleLimitMs, runId }: ShellSessionOptions) {
    this.#components = components;
    this.#runId = runId;
    this.#idleLimitMs = idleLimitMs;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** @throws MeshError as `Runner.start` */
  async start(
    size: TerminalSize,
    { asRoot, container, isPiped = false }: Pick<Ticket, "asRoot" | "container" | "isPiped">,
  ): Promise<void> {
    const { clock, logger, runner } = this.#components;
    this.#isPiped = isPiped;
    this.#isCommand = container?.command !== undefined;
    // A container keeps its image's locale.
    const env = container ? ENVIRONMENT : { ...ENVIRONMENT, LANG: "C.UTF-8" };
    await runner.start({
      id: this.#runId,
      program: container
        ? { kind: "app-shell", ...container }
        : { kind: "command", argv: ["/bin/sh", "-c", LOGIN_SHELL] },
      ...(isPiped ? { isPiped } : { env, terminal: size }),
      asRoot,
      timeLimitMs: TIME_LIMIT_MS,
      deadlineMs: clock.monotonic() + LEASE_MS,
    });
    this.#activeAtMs = this.#readAtMs = clock.monotonic();
    this.#ended = this.#awaitEnd();
    const onError = (error: unknown) =>
      logger.warn({ error, run: this.#runId }, "Could not check a terminal");
    this.#checks = repeat(clock, CHECK_INTERVAL_MS, () => this.#check(), onError);
  }

  /** Returns the output from `offset`, and waits up to `waitMs` if there is none yet. */
  async read(offset: number, waitMs: number): Promise<TerminalOutput> {
    const { clock, runner } = this.#components;
    this.#readAtMs = clock.monotonic();
    if (this.#isPiped) await runner.releaseOutput(this.#runId, offset);
    const { chunks, cursor, isEnd, skippedBytes } = await runner.readOutput(this.#runId, offset, waitMs);
    // A command that reports its progress is not idle.
    if (this.#isCommand && chunks.length > 0) this.#activeAtMs = clock.monotonic();
    const encode = (some: typeof chunks): string =>
      Buffer.concat(some.map(({ data }) => data)).toString("base64");
    const only = (name: string): string => encode(chunks.filter(({ stream }) => stream === name));
    const output = this.#isPiped
      ? { data: only("stdout"), stderr: only("stderr") }
      : { data: encode(chunks) };
    return { ...output, offset: cursor, skippedBytes, end: isEnd ? ((await this.#ended) ?? null) : null };
  }

  /**
   * Types those bytes of `data` that the shell has not been given yet, so a repeated request types nothing twice.
   *
   * @param offset the position of `data` in the input
   * @returns the bytes of input accepted so far, which stays the same if the shell does not keep up
   * @throws MeshError INVALID_ARGUMENT if earlier input is missing
   */
  write(
    offset: number,
    data: Uint8Array,
    {
      isLast = false,
      size,
    }: { readonly isLast?: boolean | undefined; readonly size?: TerminalSize | undefined },
  ): Promise<number> {
    const { clock, runner } = this.#components;
    return this.#writes.run(async () => {
      if (offset > this.#inputOffset) {
        throw new MeshError("INVALID_ARGUMENT", `offset: must be at most ${this.#inputOffset}`);
      }
      if (size !== undefined) await runner.resize(this.#runId, size);
      const unseen = data.subarray(this.#inputOffset - offset);
      if (this.#isPiped) {
        this.#inputOffset += await runner.feed(this.#runId, unseen, isLast);
        return this.#inputOffset;
      }
      const fresh = unseen.subarray(0, MAX_TERMINAL_INPUT_BYTES);
      if (fresh.byteLength === 0) return this.#inputOffset;
      try {
        await runner.write(this.#runId, fresh);
        this.#inputOffset += fresh.byteLength;
        this.#activeAtMs = clock.monotonic();
      } catch (error) {
        if (!(error instanceof MeshError && error.code === "RESOURCE_EXHAUSTED")) throw error;
      }
      return this.#inputOffset;
    });
  }

  /** Hangs up. The last output can still be read. */
  async stop(reason: TerminalEnd["reason"]): Promise<void> {
    this.#stopReason ??= reason;
    await this.#components.runner.stop(this.#runId);
  }

  /** Kills the shell if it still runs, and deletes its output. */
  async remove(): Promise<void> {
    this.#stopReason ??= "lost";
    this.#checks?.cancel();
    await this.#components.runner.remove(this.#runId);
  }

  async #awaitEnd(): Promise<TerminalEnd> {
    const { logger, onEnded, runner } = this.#components;
    const exit = await runner.wait(this.#runId).catch((error: unknown): RunExit => {
      logger.warn({ error, run: this.#runId }, "Failed while waiting for a terminal to end");
      return { exitCode: null, signal: null, reason: "lost" };
    });
    const end = endOf(exit, this.#stopReason);
    this.#hasEnded = true;
    onEnded(end);
    return end;
  }

  async #check(): Promise<void> {
    const { clock, onAbandoned, runner } = this.#components;
    const nowMs = clock.monotonic();
    const isDisconnected = nowMs - this.#readAtMs >= DISCONNECT_LIMIT_MS;
    if (this.#hasEnded) {
      if (!isDisconnected) return;
      onAbandoned();
      await this.remove();
    } else if (isDisconnected) await this.stop("disconnected");
    else if (!this.#isPiped && nowMs - this.#activeAtMs >= this.#idleLimitMs) await this.stop("idle");
    else await runner.extend(this.#runId, nowMs + LEASE_MS);
  }
}

function endOf({ exitCode, reason }: RunExit, stopReason: TerminalEnd["reason"] | undefined): TerminalEnd {
  if (stopReason !== undefined) return { reason: stopReason, exitCode: null };
  if (reason === "exited") return { reason, exitCode };
  return { reason: reason === "time-limit" || reason === "out-of-memory" ? reason : "lost", exitCode: null };
}
