import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { waitFor } from "./wait.ts";

/** A server that a test starts, freezes and restarts. */
export class Daemon {
  readonly #command: readonly string[];
  #child: ChildProcess | undefined;
  #log = "";

  constructor(command: readonly string[]) {
    this.#command = command;
  }

  /** The output of all its runs. */
  get log(): string {
    return this.#log;
  }

  /** The process id of its latest run. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  async start(isReady: (log: string) => boolean | Promise<boolean>): Promise<void> {
    const [program = "", ...args] = this.#command;
    const from = this.#log.length;
    const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
    this.#child = child;
    for (const output of [child.stdout, child.stderr]) {
      output.setEncoding("utf8").on("data", (text: string) => {
        this.#log += text;
      });
    }
    const isDone = () => child.exitCode !== null || isReady(this.#log.slice(from));
    await waitFor(`${this.#command.join(" ")} is ready`, isDone, { withinMs: 300_000 });
    if (child.exitCode !== null)
      throw new Error(`${this.#command.join(" ")} ended:\n${this.#log.slice(from)}`);
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill(signal);
    await once(child, "exit");
  }
}
