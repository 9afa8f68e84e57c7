import { mkdir, open, rm } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { basename, dirname, join } from "node:path";
import { type Clock, errorMessage, type Logger, sleep } from "@pi-controller/runtime";
import type { KeptProcess } from "./kept-process.ts";

const LOG_LINES = 500;

/** What a unit has written, and when. */
export interface LoggedLine {
  readonly number: number;
  readonly atMs: number;
  readonly text: string;
}

/** What is read of a unit's file. */
export interface UnitFile {
  readonly command: readonly string[];
  readonly restartDelayMs: number | null;
  /** Says when it is ready. */
  readonly notifies: boolean;
}

/** Understands what the units have that this product writes (systemd.service(5)). */
export function parseUnit(text: string): UnitFile {
  const setting = (name: string) => settingOf(text, name);
  return {
    command: setting("ExecStart")?.split(/\s+/) ?? [],
    restartDelayMs:
      setting("Restart") === "always" ? Number.parseFloat(setting("RestartSec") ?? "0.1") * 1_000 : null,
    notifies: setting("Type") === "notify",
  };
}

export function settingOf(unit: string, name: string): string | undefined {
  return new RegExp(`^${name}=(.*)$`, "m").exec(unit)?.[1]?.trim();
}

export interface UnitComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Starts what the unit's file says, as it is now. */
  start(command: readonly string[], onLine: (line: string) => void): Promise<KeptProcess>;
  readUnit(): Promise<UnitFile>;
  /** Whether a program that says when it is ready has done so. */
  isReady(): Promise<boolean>;
}

/** One service of a simulated machine, from its start to its stop, with all restarts between them. */
export class SimulatedUnit {
  readonly #components: UnitComponents;
  readonly #log: LoggedLine[] = [];
  #life: { readonly stopping: AbortController; readonly over: Promise<void> } | undefined;
  #process: KeptProcess | undefined;
  #waitsForReadiness = false;
  #waitsForRestart = false;
  #failed = false;
  restarts = 0;

  constructor(components: UnitComponents) {
    this.#components = components;
  }

  /** Does nothing when it runs. */
  start(): void {
    if (this.#life !== undefined) return;
    const stopping = new AbortController();
    this.#failed = false;
    this.#life = { stopping, over: this.#live(stopping.signal) };
  }

  /** Resolves when the program has ended. */
  async stop(): Promise<void> {
    const life = this.#life;
    this.#failed = false;
    life?.stopping.abort(new Error("stopped"));
    await this.#process?.stop();
    await life?.over;
  }

  resetFailed(): void {
    this.restarts = 0;
    this.#failed = false;
  }

  /** In systemd's words: `ActiveState`, but for `auto-restart`, which is a `SubState` of `activating`. */
  async state(): Promise<"inactive" | "activating" | "auto-restart" | "active" | "failed"> {
    if (this.#life === undefined) return this.#failed ? "failed" : "inactive";
    if (this.#process === undefined) return this.#waitsForRestart ? "auto-restart" : "activating";
    if (this.#waitsForReadiness && (await this.#components.isReady())) this.#waitsForReadiness = false;
    return this.#waitsForReadiness ? "activating" : "active";
  }

  log(): readonly LoggedLine[] {
    return this.#log;
  }

  async #live(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#components;
    try {
      while (!signal.aborted) {
        const { command, restartDelayMs, notifies } = await this.#components.readUnit();
        this.#waitsForReadiness = notifies;
        this.#process = await this.#components.start(command, (line) => this.#write(line));
        // Stopped while it was being started.
        if (signal.aborted) await this.#process.stop();
        const exitCode = await this.#process.ended;
        this.#process = undefined;
        if (signal.aborted) return;
        logger.warn({ command, exitCode }, "A program of the simulated machine has ended");
        this.#write(`Main process exited, code=exited, status=${exitCode}`);
        if (restartDelayMs === null) {
          this.#failed = exitCode !== 0;
          return;
        }
        this.#waitsForRestart = true;
        await sleep(clock, restartDelayMs, signal);
        this.#waitsForRestart = false;
        this.restarts++;
      }
    } catch (error) {
      if (signal.aborted) return;
      logger.warn({ error }, "A program of the simulated machine cannot be started");
      this.#write(`Failed to start: ${errorMessage(error)}`);
      this.#failed = true;
    } finally {
      this.#process = undefined;
      this.#waitsForRestart = false;
      this.#life = undefined;
    }
  }

  #write(text: string): void {
    const number = (this.#log.at(-1)?.number ?? 0) + 1;
    this.#log.push({ number, atMs: this.#components.clock.now(), text });
    if (this.#log.length > LOG_LINES) this.#log.shift();
  }
}

/** A socket unit whose service is `systemd-socket-proxyd`. */
export class SimulatedSocket {
  /** On this computer. */
  readonly #path: string;
  /** Where connections are passed on to. */
  readonly #target: string;
  readonly #connections = new Set<Socket>();
  readonly #server = createServer((incoming) => this.#pass(incoming));

  /** @param root folder that the machine takes for `/` */
  constructor(unit: { readonly root: string; readonly socketUnit: string; readonly serviceUnit: string }) {
    this.#path = join(unit.root, settingOf(unit.socketUnit, "ListenStream") ?? "");
    this.#target = settingOf(unit.serviceUnit, "ExecStart")?.split(/\s+/).at(-1) ?? "";
  }

  async open(): Promise<void> {
    const directory = dirname(this.#path);
    await mkdir(directory, { recursive: true });
    await rm(this.#path, { force: true });
    // A socket's path has 107 bytes at most, which is soon too few below a machine's root.
    await using short = await open(directory);
    const path = `/proc/self/fd/${short.fd}/${basename(this.#path)}`;
    await new Promise<void>((resolve, reject) => {
      this.#server.once("error", reject).listen(path, resolve);
    });
  }

  async close(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
    await rm(this.#path, { force: true });
  }

  #pass(incoming: Socket): void {
    const outgoing = connect(this.#target);
    for (const [one, other] of [
      [incoming, outgoing],
      [outgoing, incoming],
    ] as const) {
      this.#connections.add(one);
      one.pipe(other);
      one.on("error", () => other.destroy());
      one.on("close", () => {
        this.#connections.delete(one);
        other.destroy();
      });
    }
  }
}
