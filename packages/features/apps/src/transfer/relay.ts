import type { IncomingMessage, ServerResponse } from "node:http";
import { pipeline } from "node:stream/promises";
import { abortable } from "@pi-controller/runtime";
import type { TransferHandler } from "./transfers.ts";

/**
 * Pipes the body of one PUT into the response to one GET, whichever comes first. This connects the `export` task of one node
 * to the `import` task of another, without a root process that listens. If either side breaks off, so does the other.
 */
export function relay(): TransferHandler {
  const sender = Promise.withResolvers<IncomingMessage>();
  const receiver = Promise.withResolvers<ServerResponse>();
  const awaited = new Set(["PUT", "GET"]);
  const broken = new AbortController();
  const { signal } = broken;
  const piped = Promise.all([sender.promise, receiver.promise]).then(([from, to]) =>
    pipeline(from, to, { signal }),
  );
  return async (request, response) => {
    if (!awaited.delete(request.method ?? ""))
      return void response.writeHead(409, { connection: "close" }).end();
    response.once("close", () => response.writableEnded || broken.abort());
    if (request.method === "PUT") sender.resolve(request);
    else receiver.resolve(response);
    await abortable(piped, signal);
    response.end();
  };
}
