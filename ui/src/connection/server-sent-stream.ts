// Over HTTP/1.1, all tabs share six connections to a host, and each stream takes one. So only the tab that was used last keeps its
// streams open. The others connect for a moment at a time, and resume where they were.
import { type Message, messagesOf } from "@pi-controller/client/stream-messages";
import { parseJson, statusOfCode } from "@pi-controller/schema";
import { pageFetch } from "../start/page-key.ts";

const TURN_MS = 300;
const PAUSE_MS = 1_500;
const HIDDEN_PAUSE_MS = 20_000;
/** A WebSocket's code for a connection that broke. */
const LOST = 1006;

const tabs = new BroadcastChannel("streams");
let isActiveTab = false;

function announce(): void {
  isActiveTab = !document.hidden;
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a channel has no target origin
  if (isActiveTab) tabs.postMessage("active");
}

tabs.addEventListener("message", () => {
  isActiveTab = false;
});
window.addEventListener("focus", announce);
document.addEventListener("visibilitychange", announce);
announce();

/**
 * Reads the stream of a WebSocket's URL as server-sent events, until it ends.
 *
 * @returns what the WebSocket would have closed with
 * @throws if the connection breaks, or `closed` aborts
 */
export async function readStream(
  socketUrl: URL,
  closed: AbortSignal,
  onMessage: (data: string) => void,
): Promise<{ readonly code: number; readonly reason?: string | undefined }> {
  const url = httpUrlOf(socketUrl);
  let isInterrupted = false;
  // A new turn would not report the end of an interruption, so the stream starts over.
  while (!isInterrupted) {
    const turn = new AbortController();
    let timer: ReturnType<typeof setInterval> | undefined;
    try {
      const response = await pageFetch(url, {
        cache: "no-store",
        signal: AbortSignal.any([closed, turn.signal]),
      });
      if (!response.ok || response.body === null) return closingOf(parseJson(await response.text()));
      for await (const { id, message } of messagesOf(response.body)) {
        if (message.kind === "error") return closingOf(message);
        if (message.kind === "interrupted") isInterrupted = message.interrupted;
        if (id !== undefined) url.searchParams.set("lastEventId", id);
        timer ??= setInterval(() => isActiveTab || turn.abort(), TURN_MS);
        onMessage(JSON.stringify(message));
      }
      break;
    } catch (error) {
      if (!turn.signal.aborted) throw error;
    } finally {
      clearInterval(timer);
      turn.abort();
    }
    await nextTurn();
  }
  return { code: LOST };
}

function httpUrlOf(socketUrl: URL): URL {
  const url = new URL(socketUrl.href.replace(/^ws/, "http"));
  if (!url.pathname.endsWith("/events")) return url;
  url.pathname += "/stream";
  const query = url.searchParams;
  // The position of the node's `event-positions.ts`.
  if (query.has("log"))
    query.set("lastEventId", btoa(`${query.get("log")}:${query.get("after")}:${Date.now()}`));
  for (const name of ["log", "after"]) query.delete(name);
  return url;
}

/** @param problem the node's, or anything from a proxy */
function closingOf(problem: unknown): { code: number; reason: string | undefined } {
  const { code, detail } = (problem ?? {}) as Partial<Extract<Message, { kind: "error" }>>;
  return { code: (code && statusOfCode[code]?.webSocket) ?? LOST, reason: detail };
}

async function nextTurn(): Promise<void> {
  for (let ms = 0; !isActiveTab && ms < (document.hidden ? HIDDEN_PAUSE_MS : PAUSE_MS); ms += TURN_MS)
    await new Promise((resolve) => setTimeout(resolve, TURN_MS));
}
