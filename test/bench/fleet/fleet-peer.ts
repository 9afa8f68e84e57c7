import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { AskApi } from "../../../scripts/mesh-setup.ts";
import { bundleDirectory } from "../../../scripts/processes.ts";
import type { Host } from "../../support/namespaces.ts";
import { type LoggedChange, readChange } from "../../support/sightings.ts";

/** The default, which is free because each peer has a host of its own. */
const API_PORT = 8080;
const ANSWER_WITHIN_MS = 60_000;
/** Nothing but these peers is on the network, so their certificates need no check. */
const agent = new Agent({ keepAlive: true, timeout: 20_000, rejectUnauthorized: false });

/** A bundled peer on a host of its own, started as its unit does. It is watched through its log, which costs it nothing. */
export class FleetPeer {
  readonly name: string;
  readonly dataDirectory: string;
  readonly #host: Host;
  readonly #logFile: string;
  #child: ChildProcess | undefined;
  /** Where the log of the current process begins, in bytes. */
  #logOffset = 0;

  /** @param joinToken placed where the flasher would put it */
  constructor(name: string, host: Host, directory: string, joinToken?: string) {
    this.name = name;
    this.dataDirectory = join(directory, name);
    this.#host = host;
    this.#logFile = `${this.dataDirectory}.log`;
    mkdirSync(this.dataDirectory, { mode: 0o700 });
    writeFileSync(this.#logFile, "");
    if (joinToken === undefined) return;
    writeFileSync(join(this.dataDirectory, "join-token"), joinToken, { mode: 0o600 });
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  start(): void {
    this.#logOffset = readFileSync(this.#logFile).length;
    const log = openSync(this.#logFile, "a");
    const command = [
      // The benchmark must keep time while the peers fill the machine.
      ...["nice", "-n", "2", ...this.#host.wrapper, join(bundleDirectory, "pi-controller")],
      ...["--name", this.name, "--data-dir", this.dataDirectory],
      ...["--board", "simulated-pi-4", "--log-format", "json"],
    ];
    const [program = "", ...args] = command;
    const env = { ...process.env, NODE: process.execPath };
    this.#child = spawn(program, args, { stdio: ["ignore", log, log], env });
    closeSync(log);
  }

  async kill(): Promise<void> {
    if (this.#child?.kill("SIGKILL") === true) await once(this.#child, "exit");
  }

  /** The changes of other members' states that the current process has logged, oldest first. */
  changes(): LoggedChange[] {
    return this.#logLines().flatMap((line) => readChange(line) ?? []);
  }

  /** When it last drove its outputs to their safe states for an emergency stop, in ms since 1970; NaN if it has not. */
  stoppedAtMs(): number {
    const line = this.#logLines().findLast((each) => each.includes("outputs go to their safe states"));
    return Date.parse((JSON.parse(line ?? "{}") as { time?: string }).time ?? "");
  }

  #logLines(): string[] {
    return readFileSync(this.#logFile).toString("utf8", this.#logOffset).split("\n");
  }

  /** How many other members it believes alive. */
  aliveCount(): number {
    const states = new Map(this.changes().map(({ node, state }) => [node, state]));
    return [...states.values()].filter((state) => state === "alive").length;
  }

  readonly ask: AskApi = async (path, { body, ...options } = {}) => {
    const signal = AbortSignal.timeout(ANSWER_WITHIN_MS);
    const target = { host: this.#host.address, port: API_PORT, path };
    const sent = request({ ...target, ...options, agent, signal }).end(body);
    const [answer] = (await once(sent, "response")) as [IncomingMessage];
    const content = await text(answer);
    const headers = Object.entries(answer.headers).map(([name, value]) => [name, String(value)] as const);
    return {
      status: answer.statusCode ?? 0,
      headers: Object.fromEntries(headers),
      body: content === "" ? undefined : (JSON.parse(content) as unknown),
    };
  };
}
