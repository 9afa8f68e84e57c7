import { once } from "node:events";
import { PassThrough, pipeline } from "node:stream";
import type { CallContext } from "@pi-controller/procedures";
import type { DownloadImplementation } from "@pi-controller/procedures/download";
import type { UploadImplementation } from "@pi-controller/procedures/upload";
import { MeshError, parseInput } from "@pi-controller/schema";
import type { AskedRequest } from "../access/call-context.ts";
import { routeName } from "./procedure-routes.ts";
import { fieldsByPlace, type Route, route } from "./route.ts";

interface DownloadRouteComponents {
  readonly downloads: readonly DownloadImplementation[];
  readonly asking: (request: AskedRequest) => CallContext;
}

/** Got while what was before it is sent. */
const READ_AHEAD_BYTES = 2 * 1024 * 1024;

/** A route of each download. What it answers with comes from the disk, or from another node, as fast as the client takes it. */
export function downloadRoutes({ asking, downloads }: DownloadRouteComponents): readonly Route[] {
  return downloads.map((download) => {
    const { description, http, input, mediaType, name, right, summary } = download.definition;
    return route({
      method: http.method,
      path: http.path,
      ...routeName(name),
      summary,
      description,
      access: right,
      action: name,
      audit: "always",
      ...fieldsByPlace(input, http.path),
      answers: { 200: { description: "The file", body: mediaType } },
      errors: ["NOT_FOUND", "FAILED_PRECONDITION", "UNAVAILABLE", "DATA_LOSS"],
      async handle(request) {
        const said = parseInput(input, { ...request.params, ...request.query }, "request");
        const gone = new AbortController();
        const context = { ...asking(request), signal: gone.signal };
        const { bytes, content, fileName } = await download.run(said, context);
        const body = new PassThrough({ highWaterMark: READ_AHEAD_BYTES });
        // Koa closes it when the client goes away, or has asked for the head alone.
        body.once("close", () => gone.abort(new MeshError("CANCELLED", "The client closed the connection")));
        // Its reader hears of errors; until there is one they must not end the process.
        body.on("error", () => {});
        pipeline(content, body, () => {});
        await once(body, "readable");
        const headers = {
          "content-length": String(bytes),
          "content-disposition": `attachment; filename="${fileName}"`,
        };
        return { status: 200, body, headers };
      },
    });
  });
}

interface UploadRouteComponents {
  readonly uploads: readonly UploadImplementation[];
  readonly asking: (request: AskedRequest) => CallContext;
}

/** A route of each upload. Its body goes to the disk as it comes, after the caller's right was looked at. */
export function uploadRoutes({ uploads, asking }: UploadRouteComponents): readonly Route[] {
  return uploads.map((upload) => {
    const { description, http, input, maxBytes, name, output, right, summary } = upload.definition;
    return route({
      method: http.method,
      path: http.path,
      ...routeName(name),
      summary,
      ...(description === undefined ? {} : { description }),
      access: right,
      action: name,
      ...fieldsByPlace(input, http.path),
      upload: { maxBytes },
      answers: { [http.status]: { description: "Stored", body: output } },
      errors: ["RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "UNIMPLEMENTED"],
      async handle(request) {
        const said = parseInput(input, { ...request.params, ...request.query }, "request");
        const context = asking(request);
        return { status: http.status, body: await upload.run(said, request.openUpload(), context) };
      },
    });
  });
}
