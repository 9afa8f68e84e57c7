import type { IncomingMessage, ServerResponse } from "node:http";
import { finished } from "node:stream/promises";
import { abortable } from "@pi-controller/runtime";
import { BatchWriter, borrowChunks } from "./bulk-streams.ts";
import type { TransferHandler } from "./transfers.ts";

/**
 * Pipes the body of one PUT into the response to one GET, whichever comes first. This connects the `export` task of one node
 * to the `import` task of another, without a root process that listens. If either side breaks off, so does the other.
 *
 * @param released delays the answer to the sender
 */
export function relay(released?: Promise<void>): TransferHandler {
  const sender = Promise.withResolvers<IncomingMessage>();
  const receiver = Promise.withResolvers<ServerResponse>();
  const awaited = new Set(["PUT", "GET"]);
  const broken = new AbortController();
  const { signal } = broken;
  const piped = Promise.all([sender.promise, receiver.promise]).then(([from, to]) => forward(from, to));
  return async (request, response) => {
    if (!awaited.delete(request.method ?? ""))
      return void response.writeHead(409, { connection: "close" }).end();
    response.once("close", () => response.writableEnded || broken.abort());
    if (request.method === "PUT") sender.resolve(request);
    else receiver.resolve(response);
    await abortable(piped, signal);
    if (request.method === "PUT" && released !== undefined) await abortable(released, signal);
    response.end();
  };
}

async function forward(from: IncomingMessage, to: ServerResponse): Promise<void> {
  const writer = new BatchWriter(to);
  to.flushHeaders();
  for await (const chunk of borrowChunks(from)) await writer.write(chunk);
  writer.end();
  await finished(to);
}

export const PASSES = { first: "/first", last: "/last" } as const;

export interface TwoPassRelay extends TransferHandler {
  /** Resolved by the relay once the receiver has stored the first pass. */
  readonly copied: PromiseWithResolvers<void>;
  /** Resolve it once the app is held. The sender then starts the last pass. */
  readonly held: PromiseWithResolvers<void>;
}

/** Relays a copy of a running app's data, and then the difference. */
export function twoPassRelay(): TwoPassRelay {
  const [copied, held] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const [first, last] = [relay(held.promise), relay()];
  const handler: TransferHandler = (request, response) => {
    if (request.url !== PASSES.last) return first(request, response);
    if (request.method === "GET") copied.resolve();
    return last(request, response);
  };
  return Object.assign(handler, { copied, held });
}
