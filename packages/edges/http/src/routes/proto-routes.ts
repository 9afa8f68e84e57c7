import { MeshError } from "@pi-controller/schema";
import * as z from "zod";
import { type Route, route } from "./route.ts";

/** Serves the files from which gRPC clients are generated. @param load returns their text by file name */
export function protoRoutes(load: () => Promise<Readonly<Record<string, string>>>): readonly Route[] {
  const shared = { method: "GET", access: "authenticated", tag: "peer" } as const;
  return [
    route({
      ...shared,
      path: "/api/v2/protos",
      operationId: "protosList",
      summary: "List the .proto files of the gRPC API",
      answers: { 200: { description: "Their names", body: z.object({ items: z.array(z.string()) }) } },
      handle: async () => ({ status: 200, body: { items: Object.keys(await load()) } }),
    }),
    route({
      ...shared,
      path: "/api/v2/protos/{fileName}",
      operationId: "protosGet",
      summary: "Get a .proto file of the gRPC API",
      description: "The files import each other from the directory `pi_controller/v1`.",
      params: z.strictObject({
        fileName: z.string().regex(/^\w{1,64}\.proto$/, "must be a file name such as node_agent.proto"),
      }),
      answers: { 200: { description: "Its text", body: "text/plain; charset=utf-8" } },
      errors: ["NOT_FOUND"],
      async handle({ params: { fileName } }) {
        const text = (await load())[fileName];
        if (text === undefined) throw new MeshError("NOT_FOUND", `File ${fileName} not found`);
        return { status: 200, body: text };
      },
    }),
  ];
}
