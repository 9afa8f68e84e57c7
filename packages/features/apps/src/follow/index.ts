// For pictl and the SDK, so it also runs in browsers.
import type { ProcedureDefinition } from "@pi-controller/procedures/contract";
import { type ErrorCode, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { type AppLogLine, readAppLogs } from "../contract/index.ts";

interface LogReader {
  call<Input extends z.ZodObject, Output extends z.ZodType>(
    definition: ProcedureDefinition<Input, Output>,
    input: z.input<Input>,
    options?: { readonly signal?: AbortSignal },
  ): Promise<z.output<Output>>;
}

export interface AppLogBatch {
  /** Oldest first. Their text is untrusted. */
  readonly lines: readonly AppLogLine[];
  /** The ids of the nodes that did not answer. */
  readonly unreachable: readonly string[];
  /** The app wrote so much since the previous batch that lines may be missing. */
  readonly mayHaveGap: boolean;
  /** Why no node could be read this time. The next batch continues where the last one ended. */
  readonly outage: string | null;
}

export interface FollowAppLogsOptions {
  readonly signal?: AbortSignal;
  /** The time between requests; 1 s by default. */
  readonly intervalMs?: number;
}

const MAX_LINES = 1_000;
const TRANSIENT: readonly ErrorCode[] = ["UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED"];

/**
 * Yields an app's latest log lines, and then the new ones until `signal` aborts. A batch may be empty.
 *
 * @throws MeshError CANCELLED when aborted; any error of the first request; later, any but an outage
 */
export async function* followAppLogs(
  client: LogReader,
  query: Omit<z.input<typeof readAppLogs.input>, "cursor">,
  { intervalMs = 1_000, signal }: FollowAppLogsOptions = {},
): AsyncGenerator<AppLogBatch, never> {
  const options = signal === undefined ? {} : { signal };
  let page = await client.call(readAppLogs, query, options);
  yield { lines: page.items, unreachable: page.unreachable, mayHaveGap: false, outage: null };
  for (;;) {
    await pause(intervalMs, signal);
    try {
      page = await client.call(readAppLogs, { ...query, cursor: page.cursor, limit: MAX_LINES }, options);
    } catch (error) {
      if (!(error instanceof MeshError && TRANSIENT.includes(error.code))) throw error;
      yield { lines: [], unreachable: page.unreachable, mayHaveGap: false, outage: error.message };
      continue;
    }
    const { items: lines, unreachable } = page;
    yield { lines, unreachable, mayHaveGap: lines.length >= MAX_LINES, outage: null };
  }
}

async function pause(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  await new Promise<void>((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = setTimeout(end, signal?.aborted === true ? 0 : delayMs);
    signal?.addEventListener("abort", end);
  });
  if (signal?.aborted === true) throw new MeshError("CANCELLED", "Cancelled");
}
