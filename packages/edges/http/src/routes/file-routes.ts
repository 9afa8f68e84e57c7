import { once } from "node:events";
import { PassThrough, pipeline } from "node:stream";
import type { Gateway } from "@pi-controller/access";
import type { DownloadDefinition, DownloadImplementation } from "@pi-controller/procedures/download";
import type { UploadDefinition, UploadImplementation } from "@pi-controller/procedures/upload";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";
import { clientGone } from "../http/problem.ts";
import { type Route, route } from "./route.ts";
import { routeNames } from "./route-names.ts";

/** Read ahead while earlier bytes are being sent. */
const READ_AHEAD_BYTES = 2 * 1024 * 1024;

/** Streams a file from the disk or another node, at the client's pace. */
export function downloadRoute(download: DownloadImplementation, gateway: Gateway): Route {
  const { input, mediaType } = download.definition;
  return route({
    ...specOf(download.definition),
    policy: { isSecret: true },
    answers: { 200: { description: "The file", body: mediaType } },
    errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE", "DATA_LOSS"],
    async handle(request) {
      const said = parseInput(input, { ...request.params, ...request.query }, "request");
      const gone = new AbortController();
      const context = {
        ...gateway.contextOf(request.caller, { arrival: request.arrival, elapsedMs: request.elapsedMs() }),
        signal: gone.signal,
      };
      const { bytes, content, fileName } = await download.run(said, context);
      const body = new PassThrough({ highWaterMark: READ_AHEAD_BYTES });
      // Koa closes the stream when the client disconnects, and after a HEAD request.
      body.once("close", () => gone.abort(clientGone()));
      // The reader handles errors, but until there is one they must not end the process.
      body.on("error", () => {});
      pipeline(content, body, () => {});
      await once(body, "readable");
      const headers = {
        ...(bytes !== undefined && { "content-length": String(bytes) }),
        "content-disposition": `attachment; filename="${fileName}"`,
      };
      return { status: 200, body, headers };
    },
  });
}

/** Streams the body to the handler, after the caller's right has been checked. */
export function uploadRoute(upload: UploadImplementation, gateway: Gateway): Route {
  const { changes, http, input, maxBytes, output } = upload.definition;
  return route({
    ...specOf(upload.definition),
    policy: { changes },
    upload: { maxBytes },
    answers: { [http.status]: { description: "Stored", body: output } },
    errors: ["RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "UNIMPLEMENTED"],
    async handle(request) {
      const said = parseInput(input, { ...request.params, ...request.query }, "request");
      const context = gateway.contextOf(request.caller, {
        arrival: request.arrival,
        elapsedMs: request.elapsedMs(),
      });
      return { status: http.status, body: await upload.run(said, request.openUpload(), context) };
    },
  });
}

/** The parts of a route that downloads and uploads share. Input fields that are not in the path are in the query. */
function specOf({ description, http, input, name, right, summary }: DownloadDefinition | UploadDefinition) {
  const fields = Object.entries(input.shape);
  const isInPath = ([field]: (typeof fields)[number]) => http.path.includes(`{${field}}`);
  return {
    method: http.method,
    path: http.path,
    ...routeNames(name),
    summary,
    description,
    access: right,
    params: z.strictObject(Object.fromEntries(fields.filter(isInPath))),
    query: z.strictObject(Object.fromEntries(fields.filter((field) => !isInPath(field)))),
  };
}
