import { setTimeout as sleep } from "node:timers/promises";

/**
 * A `fetch` for tests that request every route, one after another. It stays within a peer's rate limit however many routes
 * there are, and does not follow redirects.
 *
 * @param requestsPerSecond by default, a member's limit
 */
export async function pacedFetch(url: string, init: RequestInit, requestsPerSecond = 100): Promise<Response> {
  const [response] = await Promise.all([
    fetch(url, { ...init, redirect: "manual" }),
    sleep(1_000 / requestsPerSecond),
  ]);
  return response;
}

/** The body of a response. Server-sent events have no end, so only their first part is read. */
export async function textOf(response: Response): Promise<string> {
  if (!response.headers.get("content-type")?.startsWith("text/event-stream")) return response.text();
  for await (const chunk of response.body ?? []) return Buffer.from(chunk).toString();
  return "";
}
