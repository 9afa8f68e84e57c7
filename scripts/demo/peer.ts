import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, rmSync, watchFile } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { askFrom } from "../../test/support/from-address.ts";
import { uiDirectory } from "../build-ui.ts";
import type { AskApi } from "../mesh-setup.ts";
import { nodeCommand } from "../processes.ts";
import { demoPeerProgram } from "./build.ts";
import type { PeerPorts } from "./ports.ts";
import { descendantsOf, trySignal } from "./process-tree.ts";

/** Any three of the first four can be cluster servers. With four or more nodes, a plan has three servers by default. */
const BOARDS = [
  "simulated-pi-5",
  "simulated-pi-4",
  "simulated-pi-5",
  "simulated-pi-5",
  "simulated-pi-zero-2w",
];
const READY_WITHIN_MS = 60_000;
const READY_POLL_MS = 50;
const SWITCH_CHECK_MS = 500;

export interface DemoPeerOptions {
  /** 0 for pi-a. */
  readonly index: number;
  /** The demo's data directory. */
  readonly directory: string;
  readonly ports: PeerPorts;
  readonly flags: readonly string[];
  /** Called whenever its process ends. @param reason a signal, or an exit code in words */
  readonly onExit: (peer: DemoPeer, reason: string) => void;
}

/** One peer of the demo: its process, and the file that acts as its power switch. */
export class DemoPeer {
  readonly name: string;
  readonly url: string;
  readonly ask: AskApi;
  /** Where other peers reach it, as HOST:PORT. */
  readonly address: string;
  readonly dataDirectory: string;
  readonly joinTokenFile: string;
  /** Writing `off` to this file kills the peer and all that it has started, and `on` starts it again. */
  readonly switchFile: string;
  /** Whether it was turned off with that file. */
  isOff = false;
  /** Hides the instructions for setting up a mesh, and all else but warnings and errors. */
  showsOnlyProblems = false;
  readonly #options: DemoPeerOptions;
  #process: ChildProcess | undefined;
  #isStopping = false;

  constructor(options: DemoPeerOptions) {
    const { directory, index, ports } = options;
    this.#options = options;
    this.name = `pi-${String.fromCharCode(97 + (index % 26))}${index < 26 ? "" : index}`;
    this.url = `http://127.0.0.1:${ports.api}`;
    // Loading and warming up `fetch` would delay the start.
    this.ask = (path, request) =>
      askFrom("127.0.0.1", this.url + path, { ...request, timeoutMs: READY_WITHIN_MS });
    this.address = `127.0.0.1:${ports.mesh}`;
    this.dataDirectory = join(directory, this.name);
    this.joinTokenFile = join(directory, `${this.name}.join-token`);
    this.switchFile = join(this.dataDirectory, "power");
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /** Starts the process, which loads its code and then waits for `start`. */
  load(): void {
    if (this.#isStopping) return;
    const [node, ...nodeFlags] = nodeCommand;
    const child = spawn(node, [...nodeFlags, demoPeerProgram, ...this.#flags()], {
      stdio: ["ignore", "pipe", "inherit", "ipc"],
      // Linux shares out CPU time by session, so on a busy machine, peers in one session would starve each other.
      detached: true,
    });
    this.#process = child;
    if (child.stdout !== null) createInterface(child.stdout).on("line", (line) => this.#print(line));
    child.on("close", (code, signal) => {
      this.#process = undefined;
      this.#options.onExit(this, signal ?? `exit code ${code}`);
    });
  }

  /** Lets the loaded peer run, and waits until it answers. @returns undefined if it exits or takes too long */
  async start(): Promise<"member" | "unclaimed" | undefined> {
    this.#watchSwitch();
    this.#release();
    const deadlineMs = performance.now() + READY_WITHIN_MS;
    while (performance.now() < deadlineMs && this.isRunning) {
      const session = await this.ask("/api/v2/session").catch(() => undefined);
      if (session?.status === 200) return (session.body as { state: "member" | "unclaimed" }).state;
      await sleep(READY_POLL_MS);
    }
    return undefined;
  }

  /** Asks the peer to stop for good. */
  stop(): void {
    this.#isStopping = true;
    this.#process?.kill("SIGTERM");
  }

  #flags(): string[] {
    const { flags, index, ports } = this.#options;
    return [
      ...["--data-dir", this.dataDirectory, "--name", this.name, "--listen", "127.0.0.1"],
      ...["--port", String(ports.api), "--mesh-port", String(ports.mesh)],
      ...["--board", BOARDS[index % BOARDS.length] ?? "", "--ui-dir", uiDirectory],
      ...(index === 0 ? [] : ["--join-token-file", this.joinTokenFile]),
      ...flags,
    ];
  }

  #release(): void {
    // Sending fails only if the process has ended, which `onExit` reports.
    this.#process?.send("start", () => undefined);
  }

  #print(line: string): void {
    if (!this.showsOnlyProblems || /\b(WARN|ERROR|FATAL)\b/.test(line)) console.log(line);
  }

  /** The output guard and jobs would outlive their peer, but not a power cut. */
  #cutPower(): void {
    const pid = this.#process?.pid;
    if (pid === undefined) return;
    const pids = () => [pid, ...descendantsOf(pid).map((each) => each.pid)];
    // All are frozen first, so that none reacts to the end of another.
    for (const each of pids()) trySignal(each, "SIGSTOP");
    for (const each of pids()) trySignal(each, "SIGKILL");
  }

  #watchSwitch(): void {
    // Remove the file left by an earlier run.
    rmSync(this.switchFile, { force: true });
    // The watch keeps this program running while every peer is switched off.
    watchFile(this.switchFile, { interval: SWITCH_CHECK_MS }, ({ size }) => {
      if (size === 0 || this.#isStopping) return;
      const position = readFileSync(this.switchFile, "utf8").trim();
      if (position === "off" && this.isRunning) {
        this.isOff = true;
        this.#cutPower();
      } else if (position === "on" && !this.isRunning) {
        this.isOff = false;
        this.load();
        this.#release();
      }
    });
  }
}
