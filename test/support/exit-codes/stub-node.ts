// An HTTP server with the catalog's routes, for the answers and outages that a real node cannot be made to give on demand.
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { type Command, commands } from "@pi-controller/cli/commands";
import { kinds } from "@pi-controller/client/kinds";
import { fileProcedures } from "@pi-controller/procedures/resource-file";
import { type ErrorCode, sessionStatusSchema, statusOfCode } from "@pi-controller/schema";
import { goodAnswer } from "./answers.ts";

export type Reply = "cut" | "silent" | { readonly error: ErrorCode } | { readonly answer: unknown };

export interface StubNode {
  readonly url: string;
  /** An address that refuses connections. */
  readonly closedUrl: string;
  /** Decides each request. The procedure is undefined for other routes, such as the session's status. */
  reply: (procedure: Command | undefined, url: URL, authorization: string | undefined) => Reply;
  close(): void;
}

const routes = [...commands, ...kinds.flatMap((kind) => Object.values<Command>(fileProcedures(kind)))]
  .map((procedure) => ({
    procedure,
    parts: `${procedure.http?.method} ${procedure.http?.path}`.split(/\{\w+\}/),
  }))
  .toSorted((one, other) => one.parts.length - other.parts.length)
  .map(({ parts, procedure }) => ({ procedure, pattern: new RegExp(`^${parts.join("[^/]+")}$`) }));

export const sessionStatus: unknown = { ...(goodAnswer(sessionStatusSchema) as object), principal: null };

export async function startStubNode(): Promise<StubNode> {
  const server = createServer((request: IncomingMessage, response) => {
    const url = new URL(request.url ?? "", stub.url);
    const route = routes.find(({ pattern }) => pattern.test(`${request.method} ${url.pathname}`));
    const reply = stub.reply(route?.procedure, url, request.headers.authorization);
    // The schema of the route does not say what a kind's items look like, so none can be made up.
    const hasItems =
      route?.procedure.name.endsWith(".export-items") && typeof reply === "object" && "answer" in reply;
    request.resume().once("end", () => send(hasItems ? { answer: { items: [] } } : reply, response));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  // Nothing listens on the local port of a connection, and no other server is given that port while it lasts.
  server.headersTimeout = server.requestTimeout = 0;
  const holder = connect(port, "127.0.0.1");
  await once(holder, "connect");
  const stub: StubNode = {
    url: `http://127.0.0.1:${port}`,
    closedUrl: `http://127.0.0.1:${holder.localPort}`,
    reply: () => "silent",
    close() {
      holder.destroy();
      server.close().closeAllConnections();
    },
  };
  return stub;
}

function send(reply: Reply, response: ServerResponse): void {
  if (reply === "silent") return;
  response.setHeader("content-type", "application/json");
  if (reply === "cut") {
    response.write('{"items":[', () => response.destroy());
  } else if ("answer" in reply) {
    response.end(JSON.stringify(reply.answer));
  } else {
    const { error: code } = reply;
    const status = statusOfCode[code].http;
    response
      .writeHead(status)
      .end(
        JSON.stringify({ type: "about:blank", title: code, status, code, detail: code, correlationId: "1" }),
      );
  }
}
