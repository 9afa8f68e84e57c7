// Logins without a password: with a client certificate, and through an OpenID provider.
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { type IncomingMessage, request as requestPlain } from "node:http";
import { type RequestOptions, request as requestByTls } from "node:https";
import { text } from "node:stream/consumers";
import { CALLBACK_URL, goThere } from "@pi-controller/access/oidc-testing";
import { type NewClientCertificate, parseJson } from "@pi-controller/schema";
import { buildRequest } from "@pi-controller/trust/x509";
import { expect } from "vitest";
import type { AskApi } from "../../scripts/mesh-setup.ts";
import type { PeerProcess } from "./peer-process.ts";

const STOLEN = { stolen: true };

export interface Login {
  /** Sends requests with this login only. */
  readonly ask: AskApi;
  /** Revokes the certificate or the provider as stolen, as the mesh's admin. */
  revoke(): Promise<void>;
}

/** Issues a client certificate to a user, and presents it to a peer that has a certificate under the mesh's root. */
export async function logInWithCertificate(peer: PeerProcess, userId: string): Promise<Login> {
  const keys = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const request = { userId, name: "robot", request: await buildRequest("robot", keys), expiresInDays: 30 };
  const issued = (await confirmed(peer, "client-certificates", request)) as NewClientCertificate;
  const ca = await (await fetch(`${peer.url}/root.pem`)).text();
  const key = keys.privateKey.export({ type: "pkcs8", format: "pem" });
  return {
    ask: askWith(peer.url.replace("http:", "https:"), { ca, key, cert: issued.certificate }),
    revoke: async () => {
      await confirmed(peer, `client-certificates/${issued.fingerprint}/revoke`, STOLEN);
    },
  };
}

/** Trusts a peer's `testProvider`, links a user to an account there, and logs in as a browser does. */
export async function logInWithOidc(peer: PeerProcess, userId: string): Promise<Login> {
  const { id } = (await confirmed(peer, "oidc-providers/trust")) as { readonly id: string };
  const link = { oidcSubject: userId, password: peer.access.password };
  expect(await peer.send("PATCH", `/api/v2/users/${userId}`, link)).toMatchObject({ status: 200 });
  // The provider was started before the peer had a port, so it knows only this redirect URI.
  const { host } = new URL(CALLBACK_URL);
  const begun = await askWith(peer.url, {}, { host })("/api/v2/oidc/login");
  const { pathname, search } = new URL(await goThere(begun.headers["location"] ?? "", userId));
  const completed = await askWith(
    peer.url,
    {},
    { host, cookie: cookiesOf(begun.headers) },
  )(pathname + search);
  return {
    ask: askWith(peer.url, {}, { cookie: cookiesOf(completed.headers) }),
    revoke: async () => {
      await confirmed(peer, `oidc-providers/${id}/revoke`, STOLEN);
    },
  };
}

async function confirmed(peer: PeerProcess, path: string, body: object = {}): Promise<unknown> {
  const answer = await peer.send("POST", `/api/v2/${path}`, { ...body, password: peer.access.password });
  expect(answer.status, JSON.stringify(answer.body)).toBeLessThan(300);
  return answer.body;
}

function cookiesOf(headers: Readonly<Record<string, string>>): string {
  return (headers["set-cookie"]?.match(/^[^;=]+=[^;]+/gm) ?? []).join("; ");
}

/** Unlike `fetch`, it can present a certificate and set the Host header. Repeated headers are joined by newlines. */
function askWith(url: string, tls: RequestOptions, always: Readonly<Record<string, string>> = {}): AskApi {
  const request = url.startsWith("https:") ? requestByTls : requestPlain;
  return async (path, { body, headers, method } = {}) => {
    const outgoing = request(url + path, {
      ...tls,
      method,
      headers: { ...always, ...headers },
      agent: false,
    });
    const [answer] = (await once(outgoing.end(body), "response")) as [IncomingMessage];
    const lines = Object.entries(answer.headersDistinct).map(
      ([name, values = []]) => [name, values.join("\n")] as const,
    );
    return {
      status: answer.statusCode ?? 0,
      headers: Object.fromEntries(lines),
      body: parseJson(await text(answer)),
    };
  };
}
