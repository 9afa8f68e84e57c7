// Reads the server-sent events of a peer.
import { type ErrorCode, parseJson } from "@pi-controller/schema";

/** Kinds that a newer peer adds are ignored. */
export type Message =
  | { readonly kind: "hello"; readonly time?: string }
  | { readonly kind: "gap" }
  | { readonly kind: "changes"; readonly changes: readonly unknown[] }
  | { readonly kind: "event"; readonly event: { readonly id: string }; readonly transient?: boolean }
  | { readonly kind: "interrupted"; readonly interrupted: boolean; readonly reason: string }
  | { readonly kind: "error"; readonly code: ErrorCode; readonly reason: string; readonly detail: string };

/** A server-sent event. */
export interface Received {
  readonly message: Message;
  readonly id?: string | undefined;
}

/** Parses the peer's events, each of which has one line of `data`. An unfinished one at the end is dropped. */
export async function* messagesOf(content: ReadableStream<Uint8Array>): AsyncGenerator<Received, void> {
  const reader = content.getReader();
  const decoder = new TextDecoder();
  let rest = "";
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const events = (rest + decoder.decode(part.value, { stream: true })).split("\n\n");
      rest = events.pop() ?? "";
      for (const event of events) {
        const message = parseJson(fieldOf(event, "data: ") ?? "") as Message | undefined;
        if (message?.kind !== undefined) yield { message, id: fieldOf(event, "id: ") };
      }
    }
  } finally {
    // It rejects with the error that `read` has thrown already.
    await reader.cancel().catch(() => undefined);
  }
}

function fieldOf(event: string, prefix: string): string | undefined {
  return event
    .split("\n")
    .find((line) => line.startsWith(prefix))
    ?.slice(prefix.length);
}
