import { hash } from "node:crypto";
import { connect, type Socket } from "node:net";
import { errorMessage } from "@pi-controller/runtime";
import { describeNetworkError, MeshError } from "@pi-controller/schema";
import type { Client, ServerHostKeyAlgorithm } from "ssh2";
import { Authentication, type Credentials } from "./authentication.ts";
import { quoteRemote } from "./remote-text.ts";

export interface SshServer {
  /** Host name or address. */
  readonly address: string;
  readonly port: number;
}

interface ConnectOptions extends SshServer, Credentials {
  /** Decides from the host key's fingerprint whether to continue. No secret is sent before this. */
  readonly acceptsHostKey: (fingerprint: string) => boolean;
  readonly hostKeyAlgorithms?: ServerHostKeyAlgorithm[];
  readonly timeoutMs?: number;
}

/** A connection, with the means to drop it at once. */
export interface Session {
  readonly client: Client;
  readonly socket: Socket;
}

type SshError = Error & { readonly level?: string };

interface ProtocolInternals {
  readonly _handlers: {
    USERAUTH_INFO_REQUEST: (
      protocol: unknown,
      title: string,
      instructions: string,
      prompts: unknown[],
    ) => void;
  };
}

const CONNECT_TIMEOUT_MS = 20_000;
const KEEPALIVE_MS = 10_000;
/** By type of key, the preferred one first. */
const HOST_KEY_ALGORITHMS: readonly ServerHostKeyAlgorithm[][] = [
  ["ssh-ed25519"],
  ["ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521"],
  ["rsa-sha2-512", "rsa-sha2-256", "ssh-rsa"],
];

/**
 * Asks a machine for its host key without logging in, so that a user can confirm it.
 *
 * @returns the fingerprint as `ssh` shows it, starting with `SHA256:`
 * @throws MeshError UNAVAILABLE when no SSH server answers there
 */
export async function fetchHostKey(server: SshServer, timeoutMs = CONNECT_TIMEOUT_MS): Promise<string> {
  let found = "";
  const acceptsHostKey = (fingerprint: string): boolean => {
    found = fingerprint;
    return false;
  };
  const anonymous = { userName: "nobody", password: undefined, privateKey: undefined };
  await logIn({ ...server, ...anonymous, acceptsHostKey, timeoutMs }).catch((error: unknown) => {
    if (found === "") throw error;
  });
  return found;
}

/**
 * Logs in if any of the server's host keys has the fingerprint. A fingerprint does not tell its key's type, and a server
 * shows one key per connection, so each further attempt leaves out one more type.
 *
 * @throws MeshError FAILED_PRECONDITION if none has; otherwise as `logIn`
 */
export async function logInTo(server: SshServer & Credentials, fingerprint: string): Promise<Session> {
  const found = new Set<string>();
  for (const index of HOST_KEY_ALGORITHMS.keys()) {
    const hostKeyAlgorithms = HOST_KEY_ALGORITHMS.slice(index).flat();
    let isOther = false;
    const acceptsHostKey = (offered: string): boolean => {
      found.add(offered);
      isOther = offered !== fingerprint;
      return !isOther;
    };
    try {
      return await logIn({ ...server, acceptsHostKey, hostKeyAlgorithms });
    } catch (error) {
      if (found.size > 0 && errorMessage(error).includes("no matching host key format")) break;
      if (!isOther) throw error;
    }
  }
  throw new MeshError(
    "FAILED_PRECONDITION",
    `${server.address} has the host key ${[...found].join(" and ")}, not ${fingerprint}: it is another machine, was reinstalled, or the connection is being intercepted`,
  );
}

/** @throws MeshError UNAVAILABLE, or PERMISSION_DENIED when the server refuses the login */
async function logIn(options: ConnectOptions): Promise<Session> {
  const { acceptsHostKey, address, port, timeoutMs = CONNECT_TIMEOUT_MS, userName } = options;
  // Loaded lazily, because it uses 18 MB of memory and most peers never need it.
  const { default: ssh } = await import("ssh2");
  const client = new ssh.Client();
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const authentication = new Authentication(options, reject);
  let greeting = "";
  const socket = connect({ host: address, port, noDelay: true }).once("data", (data: Buffer) => {
    greeting = data.toString();
  });
  const fail = (error: SshError): void => {
    if (error.level === "client-authentication") return reject(authentication.refusal());
    const message = `Could not connect to ${address} on port ${port} over SSH: ${reasonFor(error, socket, greeting)}`;
    reject(authentication.explainedRefusal() ?? new MeshError("UNAVAILABLE", message));
  };
  client.once("ready", resolve).on("error", fail);
  client.once("close", () => fail(new Error("the machine closed the connection")));
  client.on("banner", (message) => authentication.note(message));
  client.on("change password", (message) => {
    authentication.note(`Password change required. ${message}`);
    reject(authentication.refusal());
  });
  try {
    client.connect({
      sock: socket,
      username: userName,
      readyTimeout: timeoutMs,
      keepaliveInterval: KEEPALIVE_MS,
      algorithms: { serverHostKey: options.hostKeyAlgorithms ?? HOST_KEY_ALGORITHMS.flat() },
      hostVerifier: (key: Buffer) => acceptsHostKey(fingerprintOf(key)),
      authHandler: (remaining) => authentication.next(remaining),
    });
    onKeyboardNotice(client, (message) => authentication.note(message));
    await promise;
    return { client, socket };
  } catch (error) {
    client.end();
    socket.destroySoon();
    throw error;
  }
}

/**
 * Reports keyboard-interactive requests without a prompt, in which PAM says that an account is expired or locked.
 * ssh2 answers them without an event, so this wraps its internal handler.
 */
function onKeyboardNotice(client: Client, listener: (message: string) => void): void {
  const { _handlers: handlers } = (client as Client & { readonly _protocol: ProtocolInternals })._protocol;
  const original = handlers.USERAUTH_INFO_REQUEST;
  handlers.USERAUTH_INFO_REQUEST = (protocol, title, instructions, prompts) => {
    if (prompts.length === 0) listener(instructions);
    original(protocol, title, instructions, prompts);
  };
}

/** @param greeting the first bytes that the other side sent */
function reasonFor(error: SshError, socket: Socket, greeting: string): string {
  if (greeting !== "" && !/^SSH-/m.test(greeting)) {
    return `the answer was not an SSH greeting: ${quoteRemote(greeting.split("\n")[0] ?? "")}`;
  }
  if (error.level === "client-timeout") {
    if (socket.connecting) return "the connection timed out";
    return greeting === "" ? "the port is open, but no SSH server answers" : "the server stopped answering";
  }
  const reason = quoteRemote(describeNetworkError(error));
  return reason.endsWith("refused") ? `${reason} (is SSH turned on there?)` : reason;
}

function fingerprintOf(key: Buffer): string {
  return `SHA256:${hash("sha256", key, "base64").replace(/=+$/, "")}`;
}
