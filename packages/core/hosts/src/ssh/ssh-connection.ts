import { createHash } from "node:crypto";
import { errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { Client, ClientChannel, ConnectConfig } from "ssh2";
import { collectOutput } from "../local/run-program.ts";
import type { ProgramResult } from "../root-access.ts";

export interface SshTarget {
  /** Host name or address. */
  readonly address: string;
  readonly port: number;
  readonly userName: string;
}

/** What to log in with, kept in memory alone. */
export interface SshLogin {
  /** Of the user; for sudo as well. */
  readonly password?: string;
  /** In OpenSSH's or PEM's format. */
  readonly privateKey?: string;
  readonly passphrase?: string;
}

export type Input = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

const CONNECT_WITHIN_MS = 20_000;
const KEEPALIVE_MS = 10_000;
const DEFAULT_TIMEOUT_MS = 60_000;

/**
 * Asks a machine for its host key without logging in, for somebody who has to say whether it is the right one.
 *
 * @returns its fingerprint as `ssh` shows it, `SHA256:` and so on
 * @throws MeshError UNAVAILABLE when nobody answers there
 */
export async function fetchHostKey(
  { address, port }: Pick<SshTarget, "address" | "port">,
  withinMs = CONNECT_WITHIN_MS,
): Promise<string> {
  let fingerprint: string | undefined;
  const hostVerifier = (key: Buffer) => {
    fingerprint = fingerprintOf(key);
    return false;
  };
  try {
    const client = await connectTo({
      host: address,
      port,
      username: "nobody",
      hostVerifier,
      readyTimeout: withinMs,
    });
    client.end();
  } catch (error) {
    if (fingerprint === undefined) throw error;
  }
  return fingerprint ?? "";
}

/** A login on another machine. */
export class SshConnection {
  readonly #client: Client;

  private constructor(client: Client) {
    this.#client = client;
  }

  /**
   * @param fingerprint of the host key that somebody has confirmed; no secret is sent to a machine with another one
   * @throws MeshError UNAVAILABLE, FAILED_PRECONDITION for another host key, PERMISSION_DENIED for a wrong login
   */
  static async open(target: SshTarget, login: SshLogin, fingerprint: string): Promise<SshConnection> {
    let found = "";
    const hostVerifier = (key: Buffer) => {
      found = fingerprintOf(key);
      return found === fingerprint;
    };
    try {
      const { address: host, port, userName: username } = target;
      return new SshConnection(await connectTo({ host, port, username, ...login, hostVerifier }));
    } catch (error) {
      if (found === "" || found === fingerprint) throw error;
      throw new MeshError(
        "FAILED_PRECONDITION",
        `${target.address} has the host key ${found}, not ${fingerprint}: it is another machine, was reinstalled, or the connection is being intercepted`,
      );
    }
  }

  /**
   * Runs a program by its words.
   *
   * @throws MeshError UNAVAILABLE when the connection breaks, DEADLINE_EXCEEDED, INTERNAL for more output than
   *   `MAX_OUTPUT_BYTES`
   */
  async run(
    words: readonly string[],
    input: Input = [],
    timeoutMs = DEFAULT_TIMEOUT_MS,
  ): Promise<ProgramResult> {
    const { promise, resolve, reject } = Promise.withResolvers<ProgramResult>();
    const gone = () => reject(new MeshError("UNAVAILABLE", "The SSH connection was closed"));
    const late = setTimeout(() => {
      reject(new MeshError("DEADLINE_EXCEEDED", `${words[0]} took longer than ${timeoutMs / 1_000} s`));
    }, timeoutMs);
    this.#client.once("close", gone);
    const started = this.#start(commandLine(words), (channel) => {
      const tooMuch = () =>
        reject(new MeshError("INTERNAL", `${words[0]} writes more than expected on the machine`));
      const stdout = collectOutput(channel, tooMuch);
      const stderr = collectOutput(channel.stderr, tooMuch);
      let exitCode = 128;
      channel.on("exit", (code: number | null) => {
        exitCode = code ?? 128;
      });
      channel.on("close", () => resolve({ exitCode, stdout: stdout(), stderr: stderr() }));
    });
    try {
      const channel = await Promise.race([started, promise.then(() => started)]);
      feed(channel, input).catch(reject);
      return await promise;
    } finally {
      // A program that nobody waits for any more gets no further input, also when it starts only now.
      started.then(
        (channel) => channel.close(),
        () => undefined,
      );
      clearTimeout(late);
      this.#client.off("close", gone);
    }
  }

  /** @param listen called at once: a program that is quick may have ended by the time that a promise tells of its start */
  async #start(command: string, listen: (channel: ClientChannel) => void): Promise<ClientChannel> {
    const { promise, resolve, reject } = Promise.withResolvers<ClientChannel>();
    try {
      // Throws at once when the connection is gone already.
      this.#client.exec(command, (error, channel) => {
        if (error !== undefined) return reject(error);
        listen(channel);
        resolve(channel);
      });
      return await promise;
    } catch (error) {
      const reason = errorMessage(error);
      throw new MeshError("UNAVAILABLE", `Cannot run programs on the machine over SSH: ${reason}`);
    }
  }

  close(): void {
    this.#client.end();
  }
}

async function feed(channel: ClientChannel, input: Input): Promise<void> {
  for await (const chunk of input) {
    // The program has ended, and wants no more.
    if (!channel.writable) return;
    if (!channel.write(chunk)) await drained(channel);
  }
  channel.end();
}

/** Until the program takes more input, or has ended. */
async function drained(channel: ClientChannel): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  channel.once("drain", resolve).once("close", resolve);
  await promise;
  // Large files have thousands of chunks.
  channel.off("drain", resolve).off("close", resolve);
}

async function connectTo(config: ConnectConfig): Promise<Client> {
  // 18 MB of memory that most peers never need.
  const { default: ssh } = await import("ssh2");
  const client = new ssh.Client();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  // A machine that hangs up without a word makes no error.
  const closed = () => reject(new Error("the machine closed the connection"));
  client.once("ready", resolve).on("error", reject).once("close", closed);
  try {
    client.connect({ readyTimeout: CONNECT_WITHIN_MS, keepaliveInterval: KEEPALIVE_MS, ...config });
    await promise;
    return client;
  } catch (error) {
    client.end();
    throw loginError(error as Error & { readonly level?: string }, config);
  }
}

function loginError(
  error: Error & { readonly level?: string },
  { host, port, username }: ConnectConfig,
): MeshError {
  if (error.level === "client-authentication") {
    return new MeshError("PERMISSION_DENIED", `${host} rejected this password or key for ${username}`);
  }
  if (error.message.startsWith("Cannot parse privateKey")) {
    return new MeshError(
      "INVALID_ARGUMENT",
      "Cannot read the private key: it is not valid, or its passphrase is wrong",
      {
        fields: [{ field: "privateKey", message: "must be a private key in OpenSSH's format" }],
      },
    );
  }
  return new MeshError("UNAVAILABLE", `No SSH connection to ${host} on port ${port}: ${error.message}`);
}

function fingerprintOf(key: Buffer): string {
  return `SHA256:${createHash("sha256").update(key).digest("base64").replace(/=+$/, "")}`;
}

/** A command line for a POSIX shell, which is all that SSH can carry: each word arrives as it is. */
export function commandLine(words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(" ");
}
