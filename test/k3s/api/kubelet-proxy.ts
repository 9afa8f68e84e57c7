import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { WebSocketServer } from "ws";
import type { HttpsClient } from "../client/https.ts";
import { messageOf } from "../log.ts";
import { type JsonObject, objectsAt, textAt } from "./object.ts";
import type { Registry } from "./registry.ts";
import { badRequest } from "./status.ts";
import type { TypeCatalog } from "./type-catalog.ts";

const KUBELET_PORT = 10_250;
const TIMEOUT_MS = 60_000;
/** Versions of the protocol in which `kubectl exec` speaks by WebSocket. */
const PROTOCOLS = ["v5.channel.k8s.io", "v4.channel.k8s.io"];
/** The first byte of each message says where it belongs. */
const [STDOUT, STDERR, STATUS] = [1, 2, 3];

interface Container {
  readonly namespace: string;
  readonly pod: string;
  /** With the container's name, if the client has given one. */
  readonly query: URLSearchParams;
}

interface ExecResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** Reaches containers through the kubelets of their nodes. */
export class KubeletProxy {
  readonly #registry: Registry;
  readonly #catalog: TypeCatalog;
  readonly #https: HttpsClient;
  readonly #webSockets = new WebSocketServer({
    noServer: true,
    handleProtocols: (offered) => PROTOCOLS.find((it) => offered.has(it)) ?? false,
  });

  /** @param https shows kubelets who asks */
  constructor(registry: Registry, catalog: TypeCatalog, https: HttpsClient) {
    this.#registry = registry;
    this.#catalog = catalog;
    this.#https = https;
  }

  /** What a container has written until now. @throws StatusError in the kubelet's words */
  logs(container: Container): Promise<string> {
    return this.#ask("containerLogs", container);
  }

  /** Runs a command, and tells all that it has written when it has ended. It reads nothing. */
  exec(request: IncomingMessage, socket: Duplex, head: Buffer, container: Container): void {
    this.#webSockets.handleUpgrade(request, socket, head, (webSocket) => {
      // A client that goes away before the end gets no answer.
      webSocket.on("error", () => {});
      const send = (channel: number, text: string): void =>
        webSocket.send(Buffer.concat([Buffer.of(channel), Buffer.from(text)]));
      void this.#ask("exec", container)
        .then((text) => {
          const { stdout, stderr, exitCode } = JSON.parse(text) as ExecResult;
          if (stdout !== "") send(STDOUT, stdout);
          if (stderr !== "") send(STDERR, stderr);
          return exitStatus(exitCode);
        })
        .catch((error: unknown): JsonObject => ({ status: "Failure", message: messageOf(error) }))
        .then((status) => {
          send(STATUS, JSON.stringify({ metadata: {}, ...status }));
          webSocket.close(1000);
        });
    });
  }

  async #ask(what: string, { namespace, pod, query }: Container): Promise<string> {
    const found = await this.#registry.get(this.#catalog.get("", "pods"), namespace, pod);
    const nodeName = textAt(found, "spec", "nodeName");
    if (nodeName === undefined) throw badRequest(`pod ${pod} does not have a host assigned`);
    const node = await this.#registry.get(this.#catalog.get("", "nodes"), undefined, nodeName);
    const address = objectsAt(node, "status", "addresses").find(({ type }) => type === "InternalIP");
    const container = query.get("container") ?? textAt(objectsAt(found, "spec", "containers")[0], "name");
    const path = [what, namespace, pod, container ?? ""].map(encodeURIComponent).join("/");
    const url = `https://${textAt(address, "address")}:${KUBELET_PORT}/${path}?${query.toString()}`;
    const { status, body } = await this.#https.ask(url, { timeoutMs: TIMEOUT_MS });
    if (status !== 200) throw badRequest(body);
    return body;
  }
}

function exitStatus(exitCode: number): JsonObject {
  if (exitCode === 0) return { status: "Success" };
  return {
    status: "Failure",
    reason: "NonZeroExitCode",
    message: `command terminated with non-zero exit code: exit status ${exitCode}`,
    details: { causes: [{ reason: "ExitCode", message: String(exitCode) }] },
  };
}
