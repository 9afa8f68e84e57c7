import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect } from "node:net";
import { describeNetworkError, MeshError, type RevocationQuestion } from "@pi-controller/schema";

const PATH = "/api/v2/enrolment/revocation";
const HTTPS_PORT = 443;
const TIMEOUT_MS = 4_000;
/** Two statements, and room for their signatures and the quotes in them. */
const MAX_ANSWER_BYTES = 512 * 1024;

/**
 * Asks a member's API whether this node was revoked.
 *
 * The certificate is not verified, because the question is not secret and the answer is signed. An impostor cannot
 * forge the authority's statements.
 *
 * @param origin such as `https://192.168.1.20:8080`
 * @returns the unvalidated JSON response
 * @throws MeshError UNAVAILABLE if no member responds
 */
export function askMember(
  origin: string,
  question: RevocationQuestion,
  signal: AbortSignal,
): Promise<unknown> {
  return askUnverified(origin, PATH, { ...question }, signal);
}

/** Like `askMember`, for any route whose response is signed. */
export async function askUnverified(
  origin: string,
  path: string,
  query: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<unknown> {
  try {
    const url = new URL(path, origin);
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    const response = await get(url, AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]));
    const body = await bodyOf(response);
    if (response.statusCode !== 200) throw new Error(`it returned status ${response.statusCode}`);
    return JSON.parse(body) as unknown;
  } catch (error) {
    throw new MeshError(
      "UNAVAILABLE",
      `Could not query a member at ${origin}: ${describeNetworkError(error)}`,
      {
        cause: error,
      },
    );
  }
}

async function get(url: URL, signal: AbortSignal): Promise<IncomingMessage> {
  const isSecure = url.protocol === "https:";
  // Probe the port first: loading TLS costs megabytes, and most unreachable members are switched off.
  if (isSecure) await listens(url, signal);
  const { request } = isSecure ? await import("node:https") : await import("node:http");
  const options = { agent: false, rejectUnauthorized: false, signal };
  return new Promise((resolve, reject) => request(url, options, resolve).on("error", reject).end());
}

/** @throws if the connection fails */
async function listens(url: URL, signal: AbortSignal): Promise<void> {
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const socket = connect({ host, port: Number(url.port || HTTPS_PORT) });
  try {
    await once(socket, "connect", { signal });
  } finally {
    socket.destroy();
  }
}

async function bodyOf(response: IncomingMessage): Promise<string> {
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.byteLength;
    if (bytes > MAX_ANSWER_BYTES) throw new Error("the response is too large");
    parts.push(part);
  }
  return Buffer.concat(parts).toString();
}
