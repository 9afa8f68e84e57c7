import { once } from "node:events";
import { request as httpRequest, type IncomingMessage, STATUS_CODES } from "node:http";
import { request as httpsRequest } from "node:https";
import { trustedAuthorities } from "@pi-controller/runtime";
import { MeshError, parseJson } from "@pi-controller/schema";
import * as z from "zod";

/** An error response is read only up to this size. */
const MAX_RESPONSE_BYTES = 2_048;
const errorBodySchema = z.object({ error: z.string() });

export interface JsonPost {
  readonly url: URL;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Succeeds on a 2xx status. Redirects are not followed, since they would carry the message to another address.
 *
 * @throws MeshError UNAVAILABLE for any other status; Node's network errors
 */
export async function postJson({ body, headers, url }: JsonPost, signal: AbortSignal): Promise<void> {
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
    if (status >= 200 && status < 300) return;
    const answered = `the server returned ${status} ${STATUS_CODES[status] ?? ""}`.trim();
    const isRedirect = status >= 300 && status < 400;
    const detail = isRedirect
      ? "redirects are not followed, so enter the final URL"
      : await reasonIn(response);
    throw new MeshError("UNAVAILABLE", detail === "" ? answered : `${answered}: ${detail}`);
  } finally {
    request.destroy();
  }
}

/** The explanation in a short error response, unless that is a web page. */
async function reasonIn(response: IncomingMessage): Promise<string> {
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
  const text = Buffer.concat(chunks).toString().trim();
  return errorBodySchema.safeParse(parseJson(text)).data?.error ?? (text.startsWith("<") ? "" : text);
}
