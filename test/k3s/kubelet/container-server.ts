import type { IncomingMessage } from "node:http";
import { createServer } from "node:https";
import type { TLSSocket } from "node:tls";
import { FatalError, messageOf } from "../log.ts";
import type { KeyPair } from "../pki/authority.ts";
import { byCertificate } from "../server/authenticator.ts";
import type { ContainerPods } from "./container-pods.ts";

const PORT = 10_250;
/** Of API servers. */
const MASTERS = "system:masters";

export interface ContainerServerOptions {
  readonly serving: KeyPair;
  /** The authority that must have signed clients' certificates. */
  readonly clientCa: string;
  readonly host: string | undefined;
  /** Undefined where pods are played. */
  readonly containers: ContainerPods | undefined;
}

/** The kubelet's port, by which API servers read logs and run commands in containers. */
export function serveContainers({ serving, clientCa, host, containers }: ContainerServerOptions): void {
  const tls = { cert: serving.certificate, key: serving.key, ca: clientCa };
  const server = createServer(
    { ...tls, requestCert: true, rejectUnauthorized: false },
    (request, response) => {
      if (byCertificate(request.socket as TLSSocket)?.groups.includes(MASTERS) !== true) {
        response.writeHead(401).end("Unauthorized");
        return;
      }
      answer(request, containers).then(
        (text) => response.end(text),
        (error: unknown) => response.writeHead(400).end(messageOf(error)),
      );
    },
  );
  server.on("error", (error) => {
    throw new FatalError(`failed to run Kubelet: ${error.message}`);
  });
  server.listen({ port: PORT, ...(host === undefined ? {} : { host }) });
}

/** `/containerLogs/NAMESPACE/POD/CONTAINER` and `/exec/NAMESPACE/POD/CONTAINER` */
async function answer(
  { url = "/" }: IncomingMessage,
  containers: ContainerPods | undefined,
): Promise<string> {
  if (containers === undefined) throw new Error("the containers of this node are played");
  const { pathname, searchParams: query } = new URL(url, "https://kubelet");
  const [, what = "", namespace = "", name = "", container = ""] = pathname
    .split("/")
    .map(decodeURIComponent);
  const pod = { namespace, name };
  switch (what) {
    case "containerLogs":
      return containers.logs(pod, container, query);
    case "exec":
      return JSON.stringify(await containers.exec(pod, container, query.getAll("command")));
    default:
      throw new Error("no such page");
  }
}
