// Caddy's JSON configuration. It uses only what Caddy 2.6.2, Debian's version, understands.
import { hash } from "node:crypto";
import type { AppRoute, ProxyPorts } from "./inputs.ts";

/** What the proxy serves. */
export interface Proxy {
  readonly ports: ProxyPorts;
  readonly routes: readonly AppRoute[];
}

interface Place {
  /** A private folder, for the admin socket and Caddy's own files. */
  readonly folder: string;
  /** The address to listen on; all by default. */
  readonly address?: string;
}

/** Generates the configuration, which contains private keys. Equal input gives equal text. */
export function proxyConfig({ ports, routes }: Proxy, { address = "", folder }: Place): string {
  const hosts = routes.flatMap((route) => route.hosts);
  // Caddy stores a certificate once, so apps that share a wildcard certificate must share its tag.
  const tagOf = (certificate: string) => hash("sha256", certificate);
  const certificates = hosts.map(({ certificate, key }) => ({
    certificate,
    key,
    tags: [tagOf(certificate)],
  }));
  const server = (port: number) => ({
    listen: [`${address}:${port}`],
    automatic_https: { disable: true },
    // HTTP/3 would take a UDP port too.
    protocols: ["h1", "h2"],
  });
  const https = {
    ...server(ports.https),
    tls_connection_policies: hosts.map(({ certificate, host }) => ({
      match: { sni: [host] },
      certificate_selection: { any_tag: [tagOf(certificate)] },
    })),
    routes: [...routes.map((route) => forHosts(route.hosts, reverseProxy(route))), UNKNOWN_HOST],
    errors: {
      routes: [{ handle: [text(502, "This app is not responding. It may be starting or stopped.")] }],
    },
  };
  const http = ports.http !== null && {
    http: { ...server(ports.http), routes: [forHosts(hosts, redirect(ports.https)), UNKNOWN_HOST] },
  };
  return JSON.stringify({
    admin: { listen: `unix/${folder}/admin.sock`, config: { persist: false } },
    storage: { module: "file_system", root: `${folder}/storage` },
    // Failed requests are not logged: their URLs may contain secrets, and a stopped app's clients would fill the card.
    logging: { logs: { default: { level: "ERROR", exclude: ["http.log", "http.handlers.reverse_proxy"] } } },
    apps: {
      // Stapling would delay every reload on a network without internet access.
      tls: { certificates: { load_pem: certificates }, disable_ocsp_stapling: true },
      http: { servers: { https, ...http } },
    },
  });
}

const UNKNOWN_HOST = { handle: [text(404, "No app has this name on this node.")] };

function forHosts(hosts: AppRoute["hosts"], handler: object): object {
  return { match: [{ host: hosts.map(({ host }) => host) }], handle: [handler], terminal: true };
}

function reverseProxy({ upstream }: AppRoute): object {
  return {
    handler: "reverse_proxy",
    upstreams: [{ dial: `127.0.0.1:${upstream.loopbackPort}` }],
    // Containers have self-signed certificates, and this connection never leaves the machine.
    ...(upstream.scheme === "https" && {
      transport: { protocol: "http", tls: { insecure_skip_verify: true } },
      // From version 2.11, Caddy would send the upstream's address instead.
      headers: { request: { set: { Host: ["{http.request.hostport}"] } } },
    }),
  };
}

/** Temporary, because browsers would remember a port that can change. */
function redirect(port: number): object {
  const location = `https://{http.request.host}${port === 443 ? "" : `:${port}`}{http.request.uri}`;
  return { handler: "static_response", status_code: 307, headers: { Location: [location] } };
}

function text(status: number, body: string): object {
  const headers = { "Content-Type": ["text/plain; charset=utf-8"] };
  return { handler: "static_response", status_code: status, headers, body: `${body}\n` };
}
