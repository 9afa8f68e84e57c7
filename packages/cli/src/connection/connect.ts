import { connect } from "node:net";
import { type Client, createClient } from "@pi-controller/client";
import { MeshError } from "@pi-controller/schema";
import { type Connection, connectionOf } from "./contexts.ts";
import { streamingTransportOf, transportOf } from "./transport.ts";

const TIMEOUT_MS = 30_000;

/** A client of whichever node of the mesh answers. @param options.streams whether it will follow events */
export async function connectTo(
  { rootCertificate, socketPath, token, urls }: Connection,
  { streams = false }: { readonly streams?: boolean } = {},
): Promise<Client> {
  const transport = streams
    ? await streamingTransportOf(rootCertificate, socketPath)
    : transportOf(rootCertificate, socketPath);
  const baseUrl = await reachableUrl(urls);
  const credentials = token === null ? {} : { credentials: { bearer: token } };
  return createClient({ ...transport, baseUrl, ...credentials, timeoutMs: TIMEOUT_MS });
}

/** A node that is on answers within a few ms in a local network. */
const NEXT_AFTER_MS = 300;
const GIVE_UP_AFTER_MS = 5_000;

/**
 * Which of several nodes to talk to: the first one that takes a connection. One that is off would otherwise be waited for.
 *
 * @returns the first URL when none answers: its error says what is wrong
 */
export async function reachableUrl(urls: readonly string[]): Promise<string> {
  const [first = ""] = urls;
  if (urls.length < 2) return first;
  const { promise, resolve } = Promise.withResolvers<string>();
  const attempts = urls.map((url, index) => {
    const { hostname, port, protocol } = new URL(url);
    const host = hostname.replace(/^\[|\]$/g, "");
    const start = () => {
      const socket = connect({ host, port: Number(port) || (protocol === "https:" ? 443 : 80) });
      socket.once("connect", () => resolve(url)).on("error", () => {});
      return socket;
    };
    if (index === 0) return { socket: start() };
    const attempt: { socket?: ReturnType<typeof connect>; timer?: NodeJS.Timeout } = {};
    attempt.timer = setTimeout(() => {
      attempt.socket = start();
    }, index * NEXT_AFTER_MS);
    return attempt;
  });
  const end = setTimeout(() => resolve(first), GIVE_UP_AFTER_MS);
  try {
    return await promise;
  } finally {
    clearTimeout(end);
    for (const attempt of attempts) {
      if ("timer" in attempt) clearTimeout(attempt.timer);
      attempt.socket?.destroy();
    }
  }
}

/**
 * Does something with the mesh that somebody is logged in to.
 *
 * @param name of the context; the current one when left out
 * @throws UsageError without a login; MeshError that says what to type next when the mesh is away or refuses the login
 */
export async function withMesh<T>(
  env: NodeJS.ProcessEnv,
  name: string | undefined,
  use: (client: Client) => Promise<T>,
): Promise<T> {
  const context = await connectionOf(env, name);
  try {
    return await use(await connectTo(context));
  } catch (error) {
    throw isOfConnection(error) ? withAdvice(error, context) : error;
  }
}

const LOG_IN = "pictl login";

/** Whether the mesh did not answer at all, or the login is not enough for it: not what it says of a request or a password. */
export function isOfConnection(error: unknown): error is MeshError {
  if (!(error instanceof MeshError)) return false;
  if (error.code === "UNAUTHENTICATED") return error.details.fields === undefined;
  if (error.code === "PERMISSION_DENIED") return true;
  return error.code === "UNAVAILABLE" && error.cause !== undefined;
}

/** The same error, with what to type next. @param context the login that was used */
export function withAdvice(error: MeshError, { urls: [url], userName, socketPath }: Connection): MeshError {
  if (error.code === "PERMISSION_DENIED" && (socketPath === undefined || error.message.includes(LOG_IN))) {
    return error;
  }
  const advice =
    error.code === "PERMISSION_DENIED"
      ? `To do more than the Unix group may: ${LOG_IN}`
      : error.code === "UNAUTHENTICATED"
        ? `Log in again: ${LOG_IN} ${url} --user ${userName}`
        : `Is the mesh on, and this computer in its network? To use another node: ${LOG_IN} ADDRESS`;
  return new MeshError(error.code, `${error.message}\n${advice}`, { ...error.details, cause: error });
}
