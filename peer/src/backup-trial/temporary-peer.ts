import { type ChildProcess, spawn } from "node:child_process";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TrialOutcome } from "@pi-controller/backups";
import { type Clock, sleep } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

/** The subcommand that starts a trial peer. */
const TRIAL = "trial";
const POLL_MS = 250;
const END_WITHIN_MS = 15_000;
/** How much of the end of its log is kept, to explain a failure. */
const LOG_CHARACTERS = 8_000;
/** systemd's variables for this process, and this peer's own settings. */
const NOT_INHERITED =
  /^(OUTPUT_GUARD_SOCKET|NOTIFY_SOCKET|WATCHDOG_\w+|\w+_DIRECTORY|LISTEN_\w+|PI_CONTROLLER_\w+)$/;

export function isTrial(): boolean {
  return process.argv[2] === TRIAL;
}

/**
 * A temporary second peer on this machine: the same program with its own data directory. It listens only on loopback, has
 * discovery turned off, uses a simulated board, and seals itself off (see `sealProcess`). It exits when this process does.
 */
export class TemporaryPeer {
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #directory: string;
  readonly #process: ChildProcess;
  #log = "";
  #url: string | undefined;
  #outcome: TrialOutcome | undefined;

  private constructor(clock: Clock, directory: string, child: ChildProcess, signal: AbortSignal) {
    this.#clock = clock;
    this.#directory = directory;
    this.#process = child;
    this.#signal = signal;
    const collect = (chunk: Buffer) => {
      this.#log = (this.#log + chunk.toString()).slice(-LOG_CHARACTERS);
      this.#url ??= /"url":"(http:[^"]+)"/.exec(this.#log)?.[1];
    };
    child.stdout?.on("data", collect);
    child.stderr?.on("data", collect);
    child.once("message", (outcome) => (this.#outcome = outcome as TrialOutcome));
    // An unhandled spawn error would crash this peer. `until` reports it instead.
    child.on("error", () => {});
  }

  /**
   * @param directory its data directory, which nothing else may use
   * @param setupCode the set-up code that it will accept
   * @param signal cancels requests and waits
   */
  static async start(
    clock: Clock,
    {
      directory,
      setupCode,
      signal,
    }: { readonly directory: string; readonly setupCode: string; readonly signal: AbortSignal },
  ): Promise<TemporaryPeer> {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { mode: 0o700 });
    const file = (name: string, text: string) => writeFile(join(directory, name), text, { mode: 0o600 });
    await file("setup-code", setupCode);
    await file("config.yaml", "");
    const settings = {
      config: join(directory, "config.yaml"),
      "data-dir": directory,
      "setup-code-file": join(directory, "setup-code"),
      "join-token-file": join(directory, "join-token"),
      name: "trial",
      listen: "127.0.0.1",
      port: "0",
      "mesh-port": "0",
      board: "simulated-pi-4",
      "gpio-driver": "simulated",
      "log-format": "json",
    };
    const flags = Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
    const [program = "", main = ""] = process.argv;
    const child = spawn(program, [...process.execArgv, main, TRIAL, ...flags, "--no-mdns"], {
      stdio: ["pipe", "pipe", "pipe", "ipc"],
      env: Object.fromEntries(Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name))),
    });
    return new TemporaryPeer(clock, directory, child, signal);
  }

  /** Undefined until it has restored the backup, and compared the result. */
  get outcome(): TrialOutcome | undefined {
    return this.#outcome;
  }

  /** The end of its log. */
  get log(): string {
    return this.#log;
  }

  /**
   * Calls its API.
   *
   * @throws MeshError with its error message; UNAVAILABLE if it does not answer
   */
  async ask(
    method: "GET" | "POST",
    path: string,
    given: { readonly body?: object; readonly bearer?: string } = {},
  ) {
    if (this.#url === undefined) throw new MeshError("UNAVAILABLE", "The temporary peer is not ready yet");
    const { bearer, body } = given;
    const answer = await fetch(this.#url + path, {
      method,
      signal: this.#signal,
      headers: {
        "content-type": "application/json",
        ...(bearer === undefined ? {} : { authorization: `Bearer ${bearer}` }),
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    }).catch((error: unknown) => {
      this.#signal.throwIfAborted();
      throw new MeshError("UNAVAILABLE", "The temporary peer is not responding", { cause: error });
    });
    const json = (await answer.json().catch(() => null)) as { detail?: string } | null;
    if (!answer.ok) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        json?.detail ?? `${method} ${path} failed with ${answer.status}`,
      );
    }
    return { body: json as unknown };
  }

  /**
   * Polls until there is a result.
   *
   * @param ask returns undefined, or throws UNAVAILABLE, while there is none
   * @throws MeshError when the peer has ended; the signal's reason
   */
  async until<T>(ask: () => Promise<T | undefined>): Promise<T> {
    for (;;) {
      this.#signal.throwIfAborted();
      const { exitCode, pid, signalCode } = this.#process;
      if (exitCode !== null || signalCode !== null || pid === undefined) {
        throw new MeshError(
          "UNAVAILABLE",
          `The temporary peer exited unexpectedly (${signalCode ?? exitCode ?? "not started"})`,
        );
      }
      const answer = await ask().catch((error: unknown) => {
        if (error instanceof MeshError && error.code === "UNAVAILABLE") return undefined;
        throw error;
      });
      if (answer !== undefined) return answer;
      await sleep(this.#clock, POLL_MS, this.#signal);
    }
  }

  /** Stops the peer, and deletes its data directory. */
  async remove(): Promise<void> {
    const child = this.#process;
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
      const ended = new Promise<void>((resolve) => child.once("exit", () => resolve()));
      child.kill("SIGTERM");
      const killer = this.#clock.setTimer(() => child.kill("SIGKILL"), END_WITHIN_MS);
      await ended;
      killer.cancel();
    }
    await rm(this.#directory, { recursive: true, force: true });
  }
}
