// Chooses the node for a command, and keeps a saved login's nodes and root certificate current, so that the login outlives any of them.

import { setTimeout as delay } from "node:timers/promises";
import { TLSSocket } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import { createClient } from "@pi-controller/client";
import {
  firstPassing,
  hostClock,
  isAddressUrl,
  isLoopbackUrl,
  safeNodeUrls,
} from "@pi-controller/client/failover-parts";
import { type EntryNode, isUnknownIssuerError, MeshError } from "@pi-controller/schema";
import {
  type Connection,
  type Context,
  connectionOf,
  readSettings,
  type ServerTrust,
  settingsFile,
  writeSettings,
} from "./contexts.ts";
import { acceptsConnections, discoverUrls, followsMesh, identitiesOf } from "./failover.ts";
import { chainDigest, isCheckCurrent, maySkipChecks, preferredUrl } from "./last-check.ts";
import { askUnverified, rootsAfter } from "./new-root.ts";
import { transportOf } from "./transport.ts";

export const MAX_URLS = 8;
/** A node that takes longer to report its status is too slow for the command too. */
const STATUS_TIMEOUT_MS = 5_000;
const URGENT_CHECK_MS = 500;

/**
 * Like `connectionOf`, with the node to use first in `urls`. `PICTL_URL` is used as it is.
 *
 * @param options.keepAlive as the command gives it to `transportOf`, so that it takes over the connection to that node
 * @param options.isUrgent goes on with the saved nodes if the check is slow
 * @throws UsageError as `connectionOf`
 */
export async function liveConnectionOf(
  env: NodeJS.ProcessEnv,
  wanted: string | undefined,
  { isUrgent = false, keepAlive = false } = {},
): Promise<Connection> {
  const connection = await connectionOf(env, wanted);
  const saved = { ...connection, urls: savedUrls(connection) };
  const checking = isCheckCurrent(connection, keepAlive).then((isCurrent) =>
    isCurrent ? saved : refreshConnection(connection, settingsFile(env), keepAlive),
  );
  return isUrgent ? Promise.race([checking, delay(URGENT_CHECK_MS, saved, { ref: false })]) : checking;
}

/** Makes the next command ask for the mesh's nodes and root. @param file the saved logins */
export async function forgetLastCheck({ lastCheck, token }: Connection, file: string): Promise<void> {
  if (lastCheck !== undefined && token !== null) await saveLogin(file, token, { lastCheck: undefined });
}

function savedUrls(connection: Connection): string[] {
  return [...new Set([preferredUrl(connection), ...connection.urls])];
}

/**
 * Finds the first node that answers as a member of the mesh, and saves the nodes that it knows. One that accepts connections
 * may still be useless: it may have been revoked, or another machine may have its address. If no saved address works, it searches the network.
 *
 * @param file the saved logins
 * @returns the connection with that node first; with its old URLs if there is none, so that the command reports the error
 */
export async function refreshConnection(
  connection: Connection,
  file: string,
  keepAlive = false,
): Promise<Connection> {
  const { token } = connection;
  if (token === null || !followsMesh(connection)) return connection;
  const ask = (url: string) => askNode(url, { ...connection, token }, keepAlive);
  const saved = savedUrls(connection);
  const answer = (await firstAnswer(saved, ask)) ?? (await firstAnswer(await discoverUrls(connection), ask));
  if (answer === undefined) return { ...connection, urls: saved, isUnreachable: true };
  const learned = changesAfter(answer, connection);
  const changes = { ...learned, lastCheck: checkOf(answer, { ...connection, ...learned }) };
  const updated = { ...connection, ...changes };
  // Field by field, so that a missing one equals an undefined one.
  const isSame = Object.entries(changes).every(([key, value]) =>
    isDeepStrictEqual(value, Reflect.get(connection, key)),
  );
  if (!isSame) await saveLogin(file, token, changes);
  return { ...updated, urls: [...new Set([answer.baseUrl, ...changes.urls])] };
}

async function firstAnswer(
  urls: readonly string[],
  ask: (url: string) => Promise<Answer | undefined>,
): Promise<Answer | undefined> {
  const isOpen = (url: string, signal: AbortSignal) => acceptsConnections(url, signal, STATUS_TIMEOUT_MS);
  const url = urls.length < 2 ? urls[0] : await firstPassing(hostClock, urls, isOpen);
  if (url === undefined) return undefined;
  const others = urls.filter((each) => each !== url);
  return (await ask(url)) ?? firstAnswer(others, ask);
}

type Changes = Pick<Context, "issuerKeys" | "movedTo" | "nodeNames" | "rootCertificate" | "urls">;

/** The login's own URL always stays first, because `pictl security keys replace` must talk only to the node that the user chose. */
function changesAfter({ baseUrl, nodes, rootCertificate }: Answer, { urls }: Connection): Changes {
  if (nodes === undefined) return { rootCertificate, urls };
  const [loginUrl = ""] = urls;
  const isAnnounced = nodes.some(({ apiUrls }) => apiUrls.includes(loginUrl));
  const hasMoved = baseUrl !== loginUrl && isAddressUrl(loginUrl) && !isLoopbackUrl(loginUrl) && !isAnnounced;
  const others = safeNodeUrls(loginUrl, nodes, rootCertificate !== null);
  return {
    rootCertificate,
    urls: [...new Set([loginUrl, ...others])].slice(0, MAX_URLS),
    ...identitiesOf(nodes),
    movedTo: hasMoved ? baseUrl : undefined,
  };
}

function checkOf({ baseUrl, chain }: Answer, connection: Connection): Context["lastCheck"] {
  const isUseful = chain !== undefined && baseUrl === preferredUrl(connection) && maySkipChecks(connection);
  return isUseful ? { atMs: Date.now(), chain } : undefined;
}

type Nodes = readonly Pick<EntryNode, "apiUrls" | "issuerKey" | "name" | "remote">[];

interface Answer {
  readonly baseUrl: string;
  /** Undefined if the member did not tell this login about its nodes. */
  readonly nodes: Nodes | undefined;
  /** The roots to trust from now on. */
  readonly rootCertificate: string | null;
  /** A digest of the certificates of a member that has named its nodes over TLS. */
  readonly chain?: string | undefined;
}

/** @returns undefined if the node is unusable */
async function askNode(
  baseUrl: string,
  login: ServerTrust & Pick<Context, "token">,
  keepAlive: boolean,
): Promise<Answer | undefined> {
  const { rootCertificate: saved, token } = login;
  const options = { baseUrl, credentials: { bearer: token }, timeoutMs: STATUS_TIMEOUT_MS };
  let chain: string | undefined;
  const transport = transportOf(login, undefined, keepAlive, ({ socket }) => {
    if (socket instanceof TLSSocket) chain = chainDigest(socket);
  });
  const client = createClient({ ...options, ...transport });
  let rootCertificate = saved;
  try {
    const { nodes, principal, rootReplacement, state } = await client.session.status();
    if (state !== "member") return undefined;
    rootCertificate = saved && rootsAfter(saved, rootReplacement);
    if (principal === null) return { baseUrl, nodes: undefined, rootCertificate };
    return { baseUrl, chain, nodes, rootCertificate };
  } catch (error) {
    if (!(error instanceof MeshError)) throw error;
    if (saved !== null && isUnknownIssuerError(error)) {
      const offer = await askUnverified(baseUrl, STATUS_TIMEOUT_MS);
      // Only a root that is not trusted yet is worth another attempt, so this ends.
      const roots =
        offer === undefined || saved.includes(offer.certificate)
          ? saved
          : rootsAfter(saved, { ...offer, isFinished: false });
      return roots === saved ? undefined : askNode(baseUrl, { ...login, rootCertificate: roots }, keepAlive);
    }
    const isDown = error.code === "UNAVAILABLE" || error.code === "DEADLINE_EXCEEDED";
    return isDown ? undefined : { baseUrl, nodes: undefined, rootCertificate };
  }
}

async function saveLogin(file: string, token: string, changes: Partial<Context>): Promise<void> {
  try {
    // Read again, because another command may have logged in or out in the meantime.
    const settings = await readSettings(file);
    const context = Object.values(settings.contexts).find((each) => each.token === token);
    if (context === undefined) return;
    Object.assign(context, changes);
    await writeSettings(file, settings);
  } catch {
    // The file may be read-only, as in a container. The command works without the changes.
  }
}
