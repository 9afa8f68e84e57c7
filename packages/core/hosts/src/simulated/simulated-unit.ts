import { mkdir, open, rm } from "node:fs/promises";
import { connect, createServer, type Socket } from "node:net";
import { basename, dirname, join } from "node:path";
import { type Clock, errorMessage, type Logger, sleep } from "@pi-controller/runtime";
import type { KeptProcess } from "./kept-process.ts";

const LOG_LINES = 500;

/** A line of a unit's journal. */
export interface LoggedLine {
  readonly number: number;
  readonly atMs: number;
  readonly text: string;
}

/** Reads a setting from one of our own unit files (systemd.service(5)). */
function settingOf(unit: string, name: string): string | undefined {
  return new RegExp(`^${name}=(.*)$`, "m").exec(unit)?.[1]?.trim();
}

export interface UnitComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Starts the unit's command. */
  start(command: readonly string[], onLine: (line: string) => void): Promise<KeptProcess>;
  /** Reads the unit file. */
  readUnit(): Promise<string>;
  /** Whether a `Type=notify` program is ready. */
  isReady(command: readonly string[]): Promise<boolean>;
}

/** One service of a simulated machine, from its start to its stop, with all restarts between them. */
export class SimulatedUnit {
  readonly #components: UnitComponents;
  readonly #log: LoggedLine[] = [];
  #life: { readonly stopping: AbortController; readonly over: Promise<void> } | undefined;
  #process: KeptProcess | undefined;
  #command: readonly string[] = [];
  #waitsForReadiness = false;
  #waitsForRestart = false;
  #failed = false;
  restarts = 0;

  constructor(components: UnitComponents) {
    this.#components = components;
  }

  /** Does nothing if it is running. */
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

  /** systemd's `ActiveState`, except for `auto-restart`, which is a `SubState` of `activating`. */
  async state(): Promise<"inactive" | "activating" | "auto-restart" | "active" | "failed"> {
    if (this.#life === undefined) return this.#failed ? "failed" : "inactive";
    if (this.#process === undefined) return this.#waitsForRestart ? "auto-restart" : "activating";
    if (this.#waitsForReadiness && (await this.#components.isReady(this.#command)))
      this.#waitsForReadiness = false;
    return this.#waitsForReadiness ? "activating" : "active";
  }

  log(): readonly LoggedLine[] {
    return this.#log;
  }

  async #live(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#components;
    try {
      const { unitCommand } = await import("../k3s/unit-file.ts");
      while (!signal.aborted) {
        const unit = await this.#components.readUnit();
        const command = unitCommand(unit);
        this.#command = command;
        this.#waitsForReadiness = settingOf(unit, "Type") === "notify";
        this.#process = await this.#components.start(command, (line) => this.#write(line));
        // Stopped while it was being started.
        if (signal.aborted) await this.#process.stop();
        const exitCode = await this.#process.ended;
        this.#process = undefined;
        if (signal.aborted) return;
        if (exitCode !== 0) logger.warn({ command, exitCode }, "A program on the simulated machine failed");
        this.#write(`Main process exited, code=exited, status=${exitCode}`);
        // The unit may have been changed while the program ran.
        if (settingOf(await this.#components.readUnit(), "Restart") !== "always") {
          this.#failed = exitCode !== 0;
          return;
        }
        this.#waitsForRestart = true;
        await sleep(clock, Number.parseFloat(settingOf(unit, "RestartSec") ?? "0.1") * 1_000, signal);
        this.#waitsForRestart = false;
        this.restarts++;
      }
    } catch (error) {
      if (signal.aborted) return;
      logger.warn({ error }, "Failed to start a program on the simulated machine");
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

export interface SimulatedSocket {
  open(): Promise<void>;
  close(): Promise<void>;
}

/** Simulates a socket unit whose service is `systemd-socket-proxyd`. @param root the machine's root folder */
export function simulatedSocket(root: string, socketUnit: string, serviceUnit: string): SimulatedSocket {
  const path = join(root, settingOf(socketUnit, "ListenStream") ?? "");
  const target = settingOf(serviceUnit, "ExecStart")?.split(/\s+/).at(-1) ?? "";
  const connections = new Set<Socket>();
  const server = createServer((incoming) => {
    const outgoing = connect(target);
    pass(incoming, outgoing);
    pass(outgoing, incoming);
  });
  return {
    async open() {
      await mkdir(dirname(path), { recursive: true });
      await rm(path, { force: true });
      // A socket's path is limited to 107 bytes, which a path below the machine's root easily exceeds.
      await using short = await open(dirname(path));
      await new Promise<void>((resolve, reject) => {
        server.once("error", reject).listen(`/proc/self/fd/${short.fd}/${basename(path)}`, resolve);
      });
    },
    async close() {
      for (const connection of connections) connection.destroy();
      await new Promise((resolve) => server.close(resolve));
      await rm(path, { force: true });
    },
  };

  function pass(one: Socket, other: Socket): void {
    connections.add(one);
    one.pipe(other);
    one.on("error", () => other.destroy());
    one.on("close", () => {
      connections.delete(one);
      other.destroy();
    });
  }
}
