import type { ClientResponse } from "./fetch-types.ts";
import type { RequestTimeout } from "./request-timeout.ts";

/** A peer ends such a response within 5 s, so a longer pause means that it is gone. */
const MAX_PAUSE_MS = 8_000;

/**
 * Parses each line of a response as it arrives. The time that the consumer takes does not count towards the timeout.
 *
 * @throws MeshError UNAVAILABLE if it breaks off or is empty; DEADLINE_EXCEEDED; CANCELLED
 */
export async function* jsonLines(
  response: ClientResponse,
  timeout: RequestTimeout,
): AsyncGenerator<unknown, void> {
  const decoder = new TextDecoder();
  let rest: string | undefined;
  try {
    timeout.start();
    for await (const chunk of response.chunks ?? chunksOf(response)) {
      timeout.stop();
      const lines = `${rest ?? ""}${decoder.decode(chunk, { stream: true })}`.split("\n");
      rest = lines.pop();
      for (const line of lines) yield JSON.parse(line);
      timeout.start(MAX_PAUSE_MS);
    }
    if (rest !== "") throw new Error("The last line is incomplete");
  } catch (error) {
    throw timeout.errorOf(error, "The peer's response was interrupted");
  } finally {
    timeout.stop();
  }
}

/** Safari cannot iterate over a web stream, and a custom `fetch` may have none. */
export async function* chunksOf(response: ClientResponse): AsyncGenerator<Uint8Array, void> {
  const reader = response.body?.getReader();
  if (reader === undefined) {
    yield new TextEncoder().encode(await response.text());
    return;
  }
  try {
    for (let part = await reader.read(); !part.done; part = await reader.read()) yield part.value;
  } finally {
    // It rejects with the error that `read` has thrown already.
    await reader.cancel().catch(() => undefined);
  }
}
