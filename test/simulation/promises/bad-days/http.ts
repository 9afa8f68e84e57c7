import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import type { AddressInfo, Server } from "node:net";
import { text } from "node:stream/consumers";
import { parseJson } from "@pi-controller/schema";

/** An answer whose status is not 2xx. */
export class Refusal extends Error {
  readonly status: number;

  constructor(route: string, status: number, body: string) {
    super(`${route}: ${status} ${body}`);
    this.status = status;
  }
}

/**
 * Calls the API on a connection of its own, so that none outlives a peer.
 *
 * @param route such as `GET devices/lamp`
 * @throws Refusal
 */
export async function send<Body>(
  { token, url }: { readonly token: string; readonly url: string },
  route: string,
  body?: object,
): Promise<Body> {
  const [method, path = ""] = route.split(" ");
  const isJson = body !== undefined && !(body instanceof Uint8Array);
  const headers = { authorization: `Bearer ${token}`, ...(isJson && { "content-type": "application/json" }) };
  const outgoing = request(new URL(path, `${url}/api/v2/`), { method, headers, agent: false });
  outgoing.end(isJson ? JSON.stringify(body) : body);
  const [response] = (await once(outgoing, "response")) as [IncomingMessage];
  const answer = await text(response);
  const { statusCode = 0 } = response;
  if (statusCode >= 300) throw new Refusal(route, statusCode, answer);
  return (parseJson(answer) ?? answer) as Body;
}

/** @returns the loopback port that the server got */
export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
