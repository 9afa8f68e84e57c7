import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { isAboutCode, setUpSecondFactor, withCode } from "@pi-controller/access/cli";
import { PASSWORD_VARIABLE, type Terminal, UsageError } from "@pi-controller/cli-kit";
import { type Client, type ClientFetch, createClient } from "@pi-controller/client";
import { isLoopbackUrl } from "@pi-controller/client/failover-parts";
import { createApiToken } from "@pi-controller/client/routes";
import {
  type ApiTokenRequest,
  isSelfSignedError,
  isWrongNameError,
  MeshError,
  manualUrl,
  type SessionStatus,
} from "@pi-controller/schema";
import { type Login, logInByBrowser } from "./browser-login.ts";
import { type Context, readSettings, type ServerTrust, settingsFile, writeSettings } from "./contexts.ts";
import { chooseAddress } from "./discover.ts";
import { refreshConnection } from "./known-nodes.ts";
import { quickFetch, transportOf, trustIn } from "./transport.ts";
import { loopbackTrustOf, serverTrustOf } from "./trust-on-first-use.ts";

type ApiTokenTerms = Pick<ApiTokenRequest, "name" | "expiresInDays">;

/** The default port of a node's API. */
const DEFAULT_PORT = 8080;
/** This machine's peer, which serves plain HTTP on loopback. */
export const OWN_PEER = `http://127.0.0.1:${DEFAULT_PORT}`;

export interface LoginOptions {
  /** A URL, host name or address; when left out this machine's own peer, or one that is chosen on the network. */
  readonly address: string | undefined;
  /** Approve the login on the node's web page instead of typing a password. */
  readonly byBrowser: boolean;
  readonly userName: string | undefined;
  /** Of the second factor; prompted for if it is needed. */
  readonly code?: string | undefined;
  readonly fingerprint: string | undefined;
  readonly tokenDays: number;
  /** The name of the context; defaults to the name of the mesh. */
  readonly name: string | undefined;
}

/**
 * Logs in to a mesh and saves an API token that works on all its nodes.
 *
 * @returns the name of the context
 * @throws UsageError, MeshError
 */
export async function login(
  { address, byBrowser, code, fingerprint, name, tokenDays, userName }: LoginOptions,
  { env, terminal }: { readonly env: NodeJS.ProcessEnv; readonly terminal: Terminal },
): Promise<string> {
  const file = settingsFile(env);
  const settings = await readSettings(file);
  const saved = Object.values(settings.contexts);
  // Fail early, before creating a token that cannot be saved.
  await writeSettings(file, settings);
  const url = urlOf(address ?? (await chooseAddress(OWN_PEER, terminal)));
  const trust =
    url.protocol === "https:"
      ? await serverTrustOf(url, { fingerprint, saved, terminal })
      : await loopbackTrustOf(url);
  const anonymous = createClient({ baseUrl: url, ...transportOf(trust) });
  const { meshName, state } = await statusAt(url, anonymous);
  if (state === "unclaimed" || meshName === null) {
    throw new UsageError(`${url.host} is not set up yet: open ${url.href} in a browser`);
  }
  const request = { name: `${LOGIN_TOKEN_PREFIX}${hostname()}`.slice(0, 100), expiresInDays: tokenDays };
  const created = byBrowser
    ? await logInByBrowser(anonymous, request, pagesOf(url), terminal)
    : await logInByPassword(url, trust, { ...request, code, userName }, { env, terminal });
  const context: Context = {
    urls: [baseOf(url)],
    ...trust,
    userName: created.userName,
    token: created.token,
    tokenExpiresAt: created.expiresAt,
  };
  const contextName = name ?? meshName;
  // Another login may have changed the file in the meantime.
  const { contexts } = await readSettings(file);
  await writeSettings(file, { current: contextName, contexts: { ...contexts, [contextName]: context } });
  await refreshConnection(context, file);
  return contextName;
}

/** Asks a node for its public status. @throws MeshError UNAVAILABLE that says what to do if its certificate does not fit */
export function statusAt(url: URL, { session }: Pick<Client, "session">): Promise<SessionStatus> {
  return session.status().catch((error: unknown) => {
    if (isWrongNameError(error)) throw nameNotCovered(url, error);
    throw isSelfSignedError(error) ? notCertified(url, error) : error;
  });
}

/** Like `statusAt`, for a command that sets a node up. @throws UsageError if the node has only its self-signed certificate */
export function statusOfNewNode(
  url: URL,
  { session }: Pick<Client, "session">,
  command: string,
): Promise<SessionStatus> {
  return session.status().catch((error: unknown) => {
    if (!isSelfSignedError(error)) throw error;
    throw new UsageError(
      `A new node cannot be verified from another machine. Run ${command} on that Pi, or open ${url.href} in a browser`,
    );
  });
}

/** The error for a member that serves the mesh's root, but no certificate under it. Only an admin's password can sign one. */
function notCertified({ host, origin }: URL, cause: unknown): MeshError {
  return new MeshError(
    "UNAVAILABLE",
    `${host} has no certificate from its mesh yet, which is normal if it joined with a token and no admin has entered their password since.\n` +
      "It gets one when an admin logs in on another node, or on its own web page. Then try again.\n" +
      `Help: ${manualUrl(origin, "guides/names#a-browser-without-warnings")}`,
    { cause },
  );
}

/** The error for a name that reaches a node but is not in its certificate, such as a bare host name or a new address. */
function nameNotCovered({ hostname: name }: URL, cause: unknown): MeshError {
  return new MeshError(
    "UNAVAILABLE",
    `The node's TLS certificate does not cover ${name}. Use its .local name, or run this command on the Pi itself.\n` +
      "A new name or address is certified when an admin next logs in, or runs: pictl security certificates certify",
    { cause },
  );
}

async function logInByPassword(
  baseUrl: URL,
  trust: ServerTrust,
  { code, userName: given, ...request }: ApiTokenTerms & Pick<LoginOptions, "code" | "userName">,
  { env, terminal }: { readonly env: NodeJS.ProcessEnv; readonly terminal: Terminal },
): Promise<Login> {
  const client = createClient({ baseUrl, fetch: withCookies(trust) });
  const userName = given ?? (await terminal.ask("User name: "));
  const password = env[PASSWORD_VARIABLE] ?? (await terminal.askSecret("Password: "));
  const logIn = (typed?: string) =>
    client.session.login({ userName, password, ...(typed !== undefined && { code: typed }) });
  const { principal } = await logIn(code).catch((error: unknown) => {
    if (code !== undefined || !isAboutCode(error)) throw error;
    if (!terminal.isInteractive)
      throw new UsageError(`${userName} has a second factor: pass a code with --code`);
    return withCode(terminal, "Code from your authenticator app, or a recovery code: ", logIn);
  });
  try {
    if (principal?.mustSetUpSecondFactor === true) {
      terminal.note("This mesh requires a second factor.\n");
      await setUpSecondFactor(client, { env, terminal }, password);
    }
    const { expiresAt, token } = await client.call(createApiToken, { ...request, password });
    return { userName, token, expiresAt };
  } finally {
    // The token does not depend on the session.
    await client.session.logout().catch(() => {});
  }
}

/** The pages on which a login can be approved. A browser on another computer cannot use a loopback URL. */
function pagesOf(url: URL): readonly string[] {
  const page = "/security/api-tokens?terminal";
  const own = baseOf(url) + page;
  return isLoopbackUrl(url.href) ? [own, `https://${hostname()}.local:${url.port}${page}`] : [own];
}

/** Begins the name of the API token that a login creates. */
export const LOGIN_TOKEN_PREFIX = "pictl on ";

/** Turns a host name, address or URL into the URL of a node's API. @throws UsageError */
export function urlOf(address: string): URL {
  const isWhole = /^https?:\/\//.test(address);
  const text = isWhole ? address : `https://${isIPv6(address) ? `[${address}]` : address}`;
  if (!URL.canParse(text))
    throw new UsageError(`“${address}” is not a valid address: use one such as https://pi-a.local:8080`);
  const url = new URL(text);
  if (!isWhole && url.port === "") url.port = String(DEFAULT_PORT);
  if (url.protocol === "http:" && !isLoopbackUrl(url.href)) {
    throw new UsageError(`Plain HTTP would expose your password: use https://${url.host}`);
  }
  return url;
}

/** Keeps the path, since a proxy may serve the API below one. */
function baseOf({ origin, pathname }: URL): string {
  return origin + pathname.replace(/\/$/, "");
}

/** A fetch that keeps the session cookie, as a browser does. */
export function withCookies(trust: ServerTrust): ClientFetch {
  let cookies: readonly string[] = [];
  const fetch = quickFetch(
    (url) => trustIn(trust, url),
    ({ headers }) => {
      const set = headers["set-cookie"]?.map((cookie) => cookie.split(";")[0] ?? "");
      cookies = set ?? cookies;
    },
  );
  return (url, request) =>
    fetch(url, {
      ...request,
      headers: { ...request.headers, ...(cookies.length === 0 ? {} : { cookie: cookies.join("; ") }) },
    });
}
