import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { type Terminal, UsageError } from "@pi-controller/cli-kit";
import { type ClientFetch, createClient } from "@pi-controller/client";
import type { ApiTokenRequest } from "@pi-controller/schema";
import { PASSWORD_VARIABLE } from "../input/read-input.ts";
import { type Login, logInByBrowser } from "./browser-login.ts";
import { type Context, readSettings, settingsFile, writeSettings } from "./contexts.ts";
import { chooseAddress } from "./discover.ts";
import { quickFetch, transportOf, trustIn } from "./transport.ts";
import { rootCertificateOf } from "./trust-on-first-use.ts";

type ApiTokenTerms = Pick<ApiTokenRequest, "name" | "expiresInDays">;

/** Of a Pi's page, unless it was set up otherwise. */
const DEFAULT_PORT = 8080;
/** The peer of this machine answers without TLS here. */
export const OWN_PEER = `http://127.0.0.1:${DEFAULT_PORT}`;
const MAX_URLS = 8;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

export interface LoginOptions {
  /** A URL, host name or address; when left out this machine's own peer, or one that is chosen on the network. */
  readonly address: string | undefined;
  /** Somebody approves it on the page of the node, and types no password here. */
  readonly byBrowser: boolean;
  readonly userName: string | undefined;
  readonly fingerprint: string | undefined;
  readonly tokenDays: number;
  /** What the context is called; the name of the mesh when left out. */
  readonly name: string | undefined;
}

/**
 * Logs in to a mesh and keeps an API token for later calls, on whichever of its nodes.
 *
 * @returns the name of the context
 * @throws UsageError, MeshError
 */
export async function login(
  { address, byBrowser, fingerprint, name, tokenDays, userName }: LoginOptions,
  { env, terminal }: { readonly env: NodeJS.ProcessEnv; readonly terminal: Terminal },
): Promise<string> {
  const file = settingsFile(env);
  // First, so that no token is made that cannot be kept.
  await writeSettings(file, await readSettings(file));
  const url = urlOf(address ?? (await chooseAddress(OWN_PEER, terminal)));
  const rootCertificate =
    url.protocol === "https:" ? await rootCertificateOf(url, { fingerprint, terminal }) : null;
  const stranger = createClient({ baseUrl: url, ...transportOf(rootCertificate) });
  const { meshName, state } = await stranger.session.status();
  if (state === "unclaimed" || meshName === null) {
    throw new UsageError(`${url.host} is not set up yet: open ${url.href} in a browser`);
  }
  const request = { name: `pictl on ${hostname()}`.slice(0, 100), expiresInDays: tokenDays };
  const made = byBrowser
    ? await logInByBrowser(stranger, request, pagesOf(url), terminal)
    : await logInByPassword(url, rootCertificate, { ...request, userName }, { env, terminal });
  const context = { urls: [baseOf(url)], rootCertificate, userName: made.userName, token: made.token };
  const called = name ?? meshName;
  const keep = async (urls: readonly string[]) => {
    // Somebody may have logged in elsewhere while this one waited.
    const { contexts } = await readSettings(file);
    const kept: Context = { ...context, urls: [...urls], tokenExpiresAt: made.expiresAt };
    return writeSettings(file, { current: called, contexts: { ...contexts, [called]: kept } });
  };
  await keep(context.urls);
  if (url.protocol === "https:") {
    const credentials = { bearer: made.token };
    const client = createClient({ baseUrl: url, ...transportOf(rootCertificate), credentials });
    // Where it may not see them, it goes on with the node that it knows.
    const nodes = await client.nodes.list({ state: "alive" }).catch(() => ({ items: [] }));
    const others = nodes.items.flatMap(({ apiUrls }) => apiUrls.slice(0, 1));
    await keep([...new Set([...context.urls, ...others])].slice(0, MAX_URLS));
  }
  return called;
}

async function logInByPassword(
  baseUrl: URL,
  rootCertificate: string | null,
  { userName: given, ...request }: ApiTokenTerms & Pick<LoginOptions, "userName">,
  { env, terminal }: { readonly env: NodeJS.ProcessEnv; readonly terminal: Terminal },
): Promise<Login> {
  const client = createClient({ baseUrl, fetch: withCookies(rootCertificate) });
  const userName = given ?? (await terminal.ask("User name: "));
  const password = env[PASSWORD_VARIABLE] ?? (await terminal.askSecret("Password: "));
  await client.session.login({ userName, password });
  try {
    const { expiresAt, token } = await client.apiTokens.create({ ...request, password });
    return { userName, token, expiresAt };
  } finally {
    // The token stands for itself.
    await client.session.logout().catch(() => {});
  }
}

/** Where somebody can approve a login. A browser on another computer does not reach this one's loopback. */
function pagesOf(url: URL): readonly string[] {
  const page = "/security/api-tokens?terminal";
  const own = baseOf(url) + page;
  return LOOPBACK.test(url.hostname) ? [own, `https://${hostname()}.local:${url.port}${page}`] : [own];
}

/** Where a node answers that somebody has named. @throws UsageError */
export function urlOf(address: string): URL {
  const isWhole = /^https?:\/\//.test(address);
  const text = isWhole ? address : `https://${isIPv6(address) ? `[${address}]` : address}`;
  if (!URL.canParse(text))
    throw new UsageError(`“${address}” is no address: type one such as https://pi-a.local:8080`);
  const url = new URL(text);
  if (!isWhole && url.port === "") url.port = String(DEFAULT_PORT);
  if (url.protocol === "http:" && !LOOPBACK.test(url.hostname)) {
    throw new UsageError(`Everybody on the way could read your password: type https://${url.host}`);
  }
  return url;
}

/** With the path, where a proxy serves the page under one. */
function baseOf({ origin, pathname }: URL): string {
  return origin + pathname.replace(/\/$/, "");
}

/** As a browser: sends the session's cookie along. */
function withCookies(rootCertificate: string | null): ClientFetch {
  let cookies: readonly string[] = [];
  const fetch = quickFetch(trustIn(rootCertificate), ({ headers }) => {
    const set = headers["set-cookie"]?.map((cookie) => cookie.split(";")[0] ?? "");
    cookies = set ?? cookies;
  });
  return (url, request) =>
    fetch(url, {
      ...request,
      headers: { ...request.headers, ...(cookies.length === 0 ? {} : { cookie: cookies.join("; ") }) },
    });
}
