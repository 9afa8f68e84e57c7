import { once } from "node:events";
import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { trustedAuthorities } from "@pi-controller/runtime";
import { failureOf, isSuccess } from "./http-failure.ts";
import type { Service } from "./services.ts";

/** A response is read only up to this size. */
const MAX_RESPONSE_BYTES = 8_192;

export interface JsonPost {
  readonly url: URL;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
  /** A service can report a failure in the body of a 2xx response. Other receivers' bodies are ignored then. */
  readonly service?: Service | undefined;
}

/**
 * Redirects are not followed, since they would carry the message to another address.
 *
 * @throws DeliveryError unless the response acknowledges the message; Node's network errors
 */
export async function postJson(
  { body, headers, service, url }: JsonPost,
  { now, signal }: { readonly now: () => number; readonly signal: AbortSignal },
): Promise<void> {
  const options = {
    method: "POST",
    agent: false,
    signal,
    headers: { ...headers, "Content-Type": "application/json", "User-Agent": "pi-controller" },
  };
  const request =
    url.protocol === "https:"
      ? httpsRequest(url, { ...options, ca: await trustedAuthorities() })
      : httpRequest(url, options);
  // Errors before the response reject `once`; later ones no longer matter.
  request.on("error", () => {});
  try {
    const [response] = (await once(request.end(body), "response")) as [IncomingMessage];
    const status = response.statusCode ?? 0;
    if (isSuccess(status) && service === undefined) return;
    const answer = { status, retryAfter: response.headers["retry-after"], body: await shortBody(response) };
    const failure = failureOf(answer, now(), service);
    if (failure !== undefined) throw failure;
  } finally {
    request.destroy();
  }
}

/** @returns "" for a body that is long or incomplete */
async function shortBody(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      bytes += chunk.byteLength;
      // A truncated body could end in half a secret, which would not be redacted.
      if (bytes > MAX_RESPONSE_BYTES) return "";
      chunks.push(chunk);
    }
  } catch {
    // The status says enough.
    return "";
  }
  return Buffer.concat(chunks).toString().trim();
}
