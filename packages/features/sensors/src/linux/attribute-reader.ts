import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable, Writable } from "node:stream";

/**
 * Answers each line `ID PATH` with a line `ID STATUS TEXT`, in the order in which the reads end. Unquoted, the text becomes one
 * line. `jobs` makes the shell forget the children that have ended.
 */
const SCRIPT = `set -f
while read -r id path; do
  { text=$(cat -- "$path" 2>&1); echo "$id" $? $text; } &
  jobs >/dev/null
done`;

/** Each read takes two of the 128 tasks that the peer's unit allows, and there are four lanes. */
const READS_PER_LANE = 6;

interface Lane {
  running: number;
  readonly waiting: (() => void)[];
}

/** The kernel refused a read. */
export class AttributeError extends Error {
  override readonly name = "AttributeError";
}

/**
 * Reads sysfs attributes that block while a chip measures, for up to a second. Node would do that in libuv's four threads, and so
 * hold up the database and TLS. A shell does it instead, which also spares the large peer process a fork for every read.
 */
export class AttributeReader {
  readonly #lanes = new Map<string, Lane>();
  readonly #reads = new Map<string, Promise<string>>();
  readonly #answers = new Map<string, PromiseWithResolvers<string>>();
  #shell: ChildProcessByStdio<Writable, Readable, null> | undefined;
  #lastId = 0;
  #isStopped = false;

  /**
   * Callers share a read that is under way, so a stuck driver cannot pile up processes.
   *
   * @param lane reads only ever wait for others in the same lane
   * @returns the text, with each run of white space as one space
   * @throws AttributeError with the system's message
   */
  read(path: string, lane: string): Promise<string> {
    const read = this.#reads.get(path) ?? this.#inLane(lane, path).finally(() => this.#reads.delete(path));
    this.#reads.set(path, read);
    return read;
  }

  stop(): void {
    this.#isStopped = true;
    this.#end(new Error("The peer is shutting down"));
  }

  async #inLane(name: string, path: string): Promise<string> {
    const lane = this.#lanes.get(name) ?? { running: 0, waiting: [] };
    this.#lanes.set(name, lane);
    if (lane.running < READS_PER_LANE) lane.running++;
    else await new Promise<void>((resolve) => lane.waiting.push(resolve));
    try {
      return await this.#ask(path);
    } finally {
      const next = lane.waiting.shift();
      if (next === undefined) lane.running--;
      else next();
    }
  }

  #ask(path: string): Promise<string> {
    if (this.#isStopped) throw new Error("The peer is shutting down");
    this.#shell ??= this.#startShell();
    const id = String(++this.#lastId);
    const answer = Promise.withResolvers<string>();
    this.#answers.set(id, answer);
    this.#shell.stdin.write(`${id} ${path}\n`);
    return answer.promise;
  }

  #startShell(): ChildProcessByStdio<Writable, Readable, null> {
    const env = { PATH: "/usr/bin:/bin", LC_ALL: "C" };
    const shell = spawn("/bin/sh", ["-c", SCRIPT], { env, stdio: ["pipe", "pipe", "ignore"] });
    const onEnd = (): void => {
      if (this.#shell === shell) this.#end(new Error("The sensor reader process exited"));
    };
    shell.on("error", onEnd).on("exit", onEnd).stdin.on("error", onEnd);
    createInterface({ input: shell.stdout }).on("line", (line) => this.#onAnswer(line));
    return shell;
  }

  #onAnswer(line: string): void {
    const [id = "", status, ...words] = line.split(" ");
    const text = words.join(" ");
    if (status === "0") this.#answers.get(id)?.resolve(text);
    else this.#answers.get(id)?.reject(new AttributeError(text.split(": ").at(-1)));
    this.#answers.delete(id);
  }

  #end(reason: Error): void {
    // The shell exits at the end of its input.
    this.#shell?.stdin.destroy();
    this.#shell?.stdout.destroy();
    this.#shell = undefined;
    for (const { reject } of this.#answers.values()) reject(reason);
    this.#answers.clear();
  }
}
