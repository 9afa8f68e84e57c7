import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type Route, route } from "./route.ts";

const fileNameSchema = z.enum(["sdk.tgz", "pictl.tgz"]);
export type ReadClient = (fileName: z.infer<typeof fileNameSchema>) => Promise<Buffer>;

/** Serves the clients of this node's release, so that a computer needs neither a clone nor a registry. */
export function clientRoute(read: ReadClient | undefined): Route {
  return route({
    method: "GET",
    path: "/api/v2/clients/{fileName}",
    operationId: "clientsGet",
    access: "authenticated",
    tag: "peer",
    summary: "Get the npm package of the SDK or of pictl",
    description: "`npm install` takes this address. The packages need nothing from a registry.",
    params: z.strictObject({ fileName: fileNameSchema }),
    answers: { 200: { description: "The package", body: "application/gzip" } },
    async handle({ params: { fileName } }) {
      if (read === undefined) throw new MeshError("UNIMPLEMENTED", "This peer has no npm packages");
      const headers = { "content-disposition": `attachment; filename="${fileName}"` };
      return { status: 200, body: await read(fileName), headers };
    },
  });
}
