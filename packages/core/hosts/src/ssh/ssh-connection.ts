import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClientChannel, SFTPWrapper } from "ssh2";
import { collectOutput } from "../local/run-program.ts";
import type { ProgramResult } from "../root-access.ts";
import { commandLine, frame } from "./command-line.ts";
import { logInTo, type Session, type SshServer } from "./connect.ts";
import { decodePrivateKey } from "./keys/private-key.ts";
import { accountProblem, quoteRemote } from "./remote-text.ts";

export interface SshTarget extends SshServer {
  readonly userName: string;
}

/** Secrets to log in with. A server may require both the password and the key. */
export interface SshLogin {
  readonly password?: string | undefined;
  /** In any format that `decodePrivateKey` reads. */
  readonly privateKey?: string | undefined;
  readonly passphrase?: string | undefined;
}

export type Input = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface RemoteRunOptions {
  readonly input?: Input;
  readonly timeoutMs?: number | undefined;
  /** What error messages call the program; the first word by default. */
  readonly name?: string | undefined;
}

const DEFAULT_TIMEOUT_MS = 60_000;

/** A login on another machine. */
export class SshConnection {
  /** Such as `pi@nas.local`, for messages. */
  readonly account: string;
  readonly #session: Session;
  readonly #password: string;
  /** Rejected when the connection ends. */
  readonly #waiting = new Set<(error: MeshError) => void>();
  #closed: MeshError | undefined;

  private constructor(session: Session, account: string, password: string) {
    this.account = account;
    this.#session = session;
    this.#password = password;
    session.client.on("error", (error) => this.#end(`was lost: ${this.quote(error.message)}`));
    session.client.once("end", () => this.close()).once("close", () => this.close());
  }

  /**
   * @param fingerprint of the host key that a user has confirmed; no secret is sent to a machine with another one
   * @throws MeshError UNAVAILABLE; INVALID_ARGUMENT for a key that cannot be read; FAILED_PRECONDITION for another
   *   host key; PERMISSION_DENIED when the login is refused
   */
  static async open(target: SshTarget, login: SshLogin, fingerprint: string): Promise<SshConnection> {
    const { password } = login;
    const privateKey = login.privateKey
      ? await decodePrivateKey(login.privateKey, login.passphrase)
      : undefined;
    const session = await logInTo({ ...target, password, privateKey }, fingerprint);
    return new SshConnection(session, `${target.userName}@${target.address}`, password ?? "");
  }

  get isOpen(): boolean {
    return this.#closed === undefined;
  }

  /**
   * Runs a program with its arguments, whatever the login shell is and whatever that prints.
   *
   * @throws MeshError FAILED_PRECONDITION when the account cannot run commands; UNAVAILABLE when the connection breaks;
   *   DEADLINE_EXCEEDED; INTERNAL for more output than `MAX_OUTPUT_BYTES`
   */
  async run(words: readonly string[], options: RemoteRunOptions = {}): Promise<ProgramResult> {
    const { input = [], name = words[0] ?? "", timeoutMs = DEFAULT_TIMEOUT_MS } = options;
    const framed = frame(words);
    const { promise, resolve, reject } = Promise.withResolvers<ProgramResult>();
    const tooMuch = () =>
      reject(new MeshError("INTERNAL", `${name} produced too much output on the machine`));
    const started = this.#start(commandLine(framed.words), (channel) => {
      const stdout = collectOutput(channel, tooMuch);
      const stderr = collectOutput(channel.stderr, tooMuch);
      let exitCode = 128;
      channel.on("exit", (code: number | null) => {
        exitCode = code ?? 128;
      });
      channel.on("close", () => resolve({ exitCode, stdout: stdout(), stderr: stderr() }));
    });
    started.then((channel) => feed(channel, input)).catch(reject);
    try {
      const result = await this.whileOpen(promise, timeoutMs, name);
      const own = framed.unframe(result);
      if (own === undefined) throw this.#notRun(result);
      return own;
    } finally {
      // Close the channel of an abandoned program, even if it starts only later.
      started.then(
        (channel) => channel.close(),
        () => undefined,
      );
    }
  }

  /** @throws Error with the server's reason when it has no SFTP */
  async startSftp(): Promise<SFTPWrapper> {
    const started = new Promise<SFTPWrapper>((resolve, reject) => {
      this.#session.client.sftp((error, sftp) => {
        // A protocol error also fails the pending requests, which report it.
        if (error === undefined) resolve(sftp.on("error", () => undefined));
        else reject(error);
      });
    });
    return this.whileOpen(started, DEFAULT_TIMEOUT_MS, "Starting SFTP");
  }

  /**
   * Waits for an answer of the server.
   *
   * @throws MeshError UNAVAILABLE when the connection ends first, DEADLINE_EXCEEDED
   */
  async whileOpen<Result>(answer: Promise<Result>, timeoutMs: number, name: string): Promise<Result> {
    const { promise: interrupted, reject } = Promise.withResolvers<never>();
    const late = `${name} took longer than ${Math.ceil(timeoutMs / 1_000)} s`;
    const timer = setTimeout(() => reject(new MeshError("DEADLINE_EXCEEDED", late)), timeoutMs);
    if (this.#closed !== undefined) reject(this.#closed);
    this.#waiting.add(reject);
    try {
      return await Promise.race([interrupted, answer]);
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(reject);
    }
  }

  /** Prepares the machine's output for an error message. */
  quote(text: string): string {
    return quoteRemote(text, [this.#password]);
  }

  /** Fails all pending operations. Idempotent. */
  close(): void {
    this.#end("was closed");
  }

  #end(how: string): void {
    this.#closed ??= new MeshError("UNAVAILABLE", `The SSH connection to ${this.account} ${how}`);
    for (const reject of this.#waiting) reject(this.#closed);
    this.#session.client.end();
    this.#session.socket.destroySoon();
  }

  /** @param listen called synchronously, because a quick program may end before a promise reports its start */
  async #start(command: string, listen: (channel: ClientChannel) => void): Promise<ClientChannel> {
    const { promise, resolve, reject } = Promise.withResolvers<ClientChannel>();
    try {
      // Throws at once when the connection is already gone.
      this.#session.client.exec(command, (error, channel) => {
        if (error !== undefined) return reject(error);
        listen(channel);
        resolve(channel);
      });
      return await promise;
    } catch (error) {
      const reason = this.quote(errorMessage(error));
      throw new MeshError(
        "FAILED_PRECONDITION",
        `The server refuses commands from ${this.account}: ${reason}`,
      );
    }
  }

  #notRun({ exitCode, stdout, stderr }: ProgramResult): MeshError {
    const output = `${stdout}\n${stderr}`;
    const problem =
      accountProblem(output, this.account) ??
      `${this.account} cannot run commands: ${this.#whyNoShell(output, exitCode)}`;
    return new MeshError("FAILED_PRECONDITION", problem);
  }

  #whyNoShell(output: string, exitCode: number): string {
    if (/sftp connections only/i.test(output)) return "the account allows only SFTP";
    if (/account is currently not available/i.test(output)) return "its login shell is nologin";
    const said = this.quote(output);
    if (said !== "") return `the server said: ${said}`;
    // sshd discards its own warnings for an account that is forced to use SFTP.
    return `the session ended with code ${exitCode} and no message (the login shell may be /bin/false, or the password of an SFTP account may have expired)`;
  }
}

async function feed(channel: ClientChannel, input: Input): Promise<void> {
  for await (const chunk of input) {
    // The program has exited.
    if (!channel.writable) return;
    await write(channel, chunk);
  }
  // Only after all input is sent: ssh2 does not close an ended channel before that, even if the program never reads.
  channel.end();
}

/** Resolves when the chunk is sent or the program exits. */
async function write(channel: ClientChannel, chunk: Uint8Array): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  channel.once("close", resolve).write(chunk, () => resolve());
  await promise;
  // Remove the listener, because large files have thousands of chunks.
  channel.off("close", resolve);
}
