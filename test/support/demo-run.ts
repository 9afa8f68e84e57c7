import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { trySignal } from "../../scripts/demo/process-tree.ts";
import { type ApiAnswer, askAt } from "../../scripts/mesh-setup.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import type { Cleanup } from "./peer-process.ts";
import { waitFor } from "./wait.ts";

export interface DemoProcess {
  readonly pid: number;
  readonly command: string;
}

/** A real `npm start`, or a program that runs it, with a temporary folder of its own. */
export class DemoRun {
  readonly child: ChildProcessWithoutNullStreams;
  /** Standard output and standard error so far. */
  output = "";
  readonly #folder: string;

  constructor(cleanup: Cleanup, [program = "", ...args]: readonly string[]) {
    this.#folder = cleanup.temporaryDirectory("demo-");
    const env = {
      ...process.env,
      TMPDIR: this.#folder,
      // Marks the processes: this is the one variable that a peer passes on to its guard and its jobs.
      PATH: `${process.env.PATH}:${this.#folder}`,
      // With no programs there, clusters are simulated.
      KUBERNETES_BIN: this.#folder,
    };
    this.child = spawn(program, args, { cwd: repositoryRoot, env, detached: true });
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on("data", (chunk: Buffer) => {
        this.output += chunk.toString();
      });
    }
    cleanup.add(() =>
      waitFor(
        "the demo is gone",
        () => this.processes().filter(({ pid }) => trySignal(pid, "SIGKILL")).length === 0,
      ),
    );
  }

  /** Waits for the login. @returns the peers' URLs */
  async ready(): Promise<string[]> {
    await waitFor(
      "the demo prints its login",
      () => this.output.includes("Log in as") || this.child.exitCode !== null,
    );
    if (this.child.exitCode !== null) throw new Error(`The demo has ended:\n${this.output}`);
    return this.output.match(/(?<=^ {2}pi-\w+ {2})http\S+$/gm) ?? [];
  }

  /** The data directory that it has printed. */
  get directory(): string {
    return /^Data: +(\S+)/m.exec(this.output)?.[1] ?? "";
  }

  /** Sends a GET to pi-a as the admin, or a POST if there is a body. @param path below `/api/v2/` */
  async api(path: string, body?: object): Promise<ApiAnswer> {
    const [url = ""] = await this.ready();
    const authorization = `Bearer ${readFileSync(join(this.directory, "api-token"), "utf8")}`;
    const headers = { authorization, "content-type": "application/json" };
    return askAt(url)(`/api/v2/${path}`, {
      headers,
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
  }

  /** Finds its processes by their environment, so that orphans count too. */
  processes(): DemoProcess[] {
    return readdirSync("/proc")
      .filter((pid) => /^\d+$/.test(pid) && readProcFile(pid, "environ").includes(this.#folder))
      .map((pid) => ({ pid: Number(pid), command: readProcFile(pid, "cmdline").replaceAll("\0", " ") }));
  }

  /** Waits for one of its processes whose command line matches. */
  pidOf(pattern: RegExp): Promise<number> {
    return waitFor(
      `${pattern} runs`,
      () => this.processes().find(({ command }) => pattern.test(command))?.pid,
    );
  }

  /** Signals the foreground process group, as a terminal does. */
  signalGroup(signal: NodeJS.Signals): void {
    process.kill(-Number(this.child.pid), signal);
  }

  /** Waits until the demo's scripts have ended. @returns the commands that still run, and the temporary data that is left */
  async leftovers(): Promise<string[]> {
    const commands = (): string[] => this.processes().map(({ command }) => command);
    await waitFor(
      "the demo's scripts have ended",
      () => !commands().some((command) => /^npm |scripts\/(start|demo)|try-start/.test(command)),
    );
    return [...commands(), ...readdirSync(this.#folder).filter((name) => name.startsWith("pi-controller-"))];
  }
}

function readProcFile(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, "utf8");
  } catch {
    // The process has exited, or belongs to another user.
    return "";
  }
}
