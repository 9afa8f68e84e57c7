// Objects pass between the peer and a root task through the transfer port, so that root opens no file that the peer names.
import type { IncomingMessage } from "node:http";
import { pipeline } from "node:stream/promises";
import { MeshError } from "@pi-controller/schema";
import type { Endpoint, TransferHandler, Transfers } from "../transfer/transfers.ts";

/** Several times the line of the largest object. */
const MAX_LINE_LENGTH = 16 * 1_024 ** 2;

export function sendLines(lines: AsyncIterable<string>): TransferHandler {
  return (_request, response) =>
    pipeline(async function* () {
      for await (const line of lines) yield `${line}\n`;
    }, response);
}

export function receiveLines(use: (lines: AsyncIterable<string>) => Promise<void>): TransferHandler {
  return async (request, response) => {
    await use(linesOf(request));
    response.end();
  };
}

/** Serves a handler while a task runs. If the handler fails, its error replaces the task's broken connection. */
export async function serving<T>(
  transfers: Transfers,
  handler: TransferHandler,
  signal: AbortSignal,
  run: (endpoint: Endpoint) => Promise<T>,
): Promise<T> {
  let failure: unknown;
  const transfer = await transfers.open((request, response) =>
    handler(request, response).catch((error: unknown) => {
      if (error instanceof MeshError) failure = error;
      throw error;
    }),
  );
  try {
    return await run(await transfers.reach(transfer.offer, signal));
  } catch (error) {
    throw failure ?? error;
  } finally {
    await transfer.close();
  }
}

/** Unlike `readline`, it throws if the stream breaks off, and splits at nothing but a line feed. */
async function* linesOf(request: IncomingMessage): AsyncIterable<string> {
  let rest = "";
  for await (const chunk of request.setEncoding("utf8") as AsyncIterable<string>) {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
    if (rest.length > MAX_LINE_LENGTH) break;
  }
  if (rest !== "") throw new MeshError("DATA_LOSS", "The backup has an incomplete object");
}
