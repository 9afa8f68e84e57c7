// Chooses the node for a command, and keeps a saved login's nodes and root certificate current, so that the login outlives any of them.
import { isIP } from "node:net";
import { createClient } from "@pi-controller/client";
import { apiUrlsNear, type EntryNode, isUnknownIssuerError, MeshError } from "@pi-controller/schema";
import {
  type Connection,
  type Context,
  connectionOf,
  readSettings,
  type ServerTrust,
  settingsFile,
  writeSettings,
} from "./contexts.ts";
import { reachableUrl } from "./failover.ts";
import { askUnverified, rootsAfter } from "./new-root.ts";
import { transportOf } from "./transport.ts";

export const MAX_URLS = 8;
/** A node that takes longer to report its status is too slow for the command too. */
const STATUS_TIMEOUT_MS = 5_000;
export const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/**
 * Like `connectionOf`, with the node to use first in `urls`. `PICTL_URL` is used as it is.
 *
 * @param keepAlive as the command gives it to `transportOf`, so that it takes over the connection to that node
 * @throws UsageError as `connectionOf`
 */
export async function liveConnectionOf(
  env: NodeJS.ProcessEnv,
  wanted: string | undefined,
  keepAlive = false,
): Promise<Connection> {
  const connection = await connectionOf(env, wanted);
  return connection.isFromEnvironment
    ? connection
    : refreshConnection(connection, settingsFile(env), keepAlive);
}

/**
 * Finds the first node that answers as a member of the mesh, and saves the nodes that it knows. One that accepts connections
 * may still be useless: it may have been revoked, or another machine may have its address.
 *
 * @param file the saved logins
 * @returns the connection with that node first; unchanged if there is none, so that the command reports the error
 */
export async function refreshConnection(
  connection: Connection,
  file: string,
  keepAlive = false,
): Promise<Connection> {
  const { token, urls } = connection;
  const [loginUrl = ""] = urls;
  // A login over plain HTTP has no root certificate with which to verify other nodes.
  if (token === null || !loginUrl.startsWith("https:")) return connection;
  let untried = urls;
  while (untried.length > 0) {
    const baseUrl = await reachableUrl(untried);
    if (baseUrl === undefined) break;
    const answer = await askNode(baseUrl, { ...connection, token }, keepAlive);
    if (answer !== undefined) {
      const { nodes, rootCertificate } = answer;
      const known = nodes === undefined ? [...urls] : knownUrls(loginUrl, nodes);
      if (known.join() !== urls.join() || rootCertificate !== connection.rootCertificate) {
        await saveLogin(file, token, { urls: known, rootCertificate });
      }
      return { ...connection, rootCertificate, urls: [...new Set([baseUrl, ...known])] };
    }
    untried = untried.filter((url) => url !== baseUrl);
  }
  return connection;
}

type Nodes = readonly Pick<EntryNode, "apiUrls" | "remote">[];

interface Answer {
  /** Undefined if the member did not tell this login about its nodes. */
  readonly nodes: Nodes | undefined;
  /** The roots to trust from now on. */
  readonly rootCertificate: string | null;
}

/** @returns undefined if the node is unusable */
async function askNode(
  baseUrl: string,
  login: ServerTrust & Pick<Context, "token">,
  keepAlive: boolean,
): Promise<Answer | undefined> {
  const { rootCertificate: saved, token } = login;
  const options = { baseUrl, credentials: { bearer: token }, timeoutMs: STATUS_TIMEOUT_MS };
  const client = createClient({ ...options, ...transportOf(login, undefined, keepAlive) });
  let rootCertificate = saved;
  try {
    const { nodes, principal, rootReplacement, state } = await client.session.status();
    if (state !== "member") return undefined;
    rootCertificate = saved && rootsAfter(saved, rootReplacement);
    if (principal === null) return { nodes: undefined, rootCertificate };
    // Earlier releases name their nodes only to users who may list them.
    return { nodes: nodes ?? (await client.nodes.list({ state: "alive" })).items, rootCertificate };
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
    return isDown ? undefined : { nodes: undefined, rootCertificate };
  }
}

/** Each node announces its own URLs, so a hostile one must not get the token sent to a website, or without TLS. */
export function knownUrls(loginUrl: string, nodes: Nodes): string[] {
  const loginHost = new URL(loginUrl).hostname;
  const isOnLoopback = LOOPBACK.test(loginHost);
  const isSafe = (text: string) => {
    const { hostname = "", protocol } = URL.parse(text) ?? {};
    if (LOOPBACK.test(hostname)) return isOnLoopback;
    return protocol === "https:" && isIP(hostname.replace(/^\[|\]$/g, "")) !== 0;
  };
  const others = nodes.flatMap((node) => apiUrlsNear(loginHost, node).find(isSafe) ?? []);
  return [...new Set([loginUrl, ...others])].slice(0, MAX_URLS);
}

async function saveLogin(
  file: string,
  token: string,
  changes: Pick<Context, "rootCertificate" | "urls">,
): Promise<void> {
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
