import type { Socket } from "node:net";
import { SUPERVISOR_PROTOCOL } from "../agent/join.ts";
import { listen } from "../tcp.ts";

const RECORD_HEADER_BYTES = 5;

/** Takes over a connection whose TLS handshake has not begun. */
export type Acceptor = (socket: Socket) => void;

/**
 * Opens port 6443, which K3s' supervisor shares with Kubernetes' API. K3s tells their requests apart by path. Here the
 * supervisor's clients name a protocol in their TLS greeting, so that all others reach the API server untouched.
 *
 * @throws FatalError if the port is taken
 */
export async function openApiPort(
  host: string | undefined,
  port: number,
  targets: { readonly supervisor: Acceptor; readonly api: Acceptor },
): Promise<void> {
  await listen(host, port, (socket) => {
    let greeting = Buffer.alloc(0);
    const onData = (chunk: Buffer): void => {
      greeting = Buffer.concat([greeting, chunk]);
      if (!isWholeRecord(greeting)) return;
      socket.off("data", onData).pause().unshift(greeting);
      (greeting.includes(SUPERVISOR_PROTOCOL) ? targets.supervisor : targets.api)(socket);
    };
    socket.on("data", onData);
  });
}

function isWholeRecord(bytes: Buffer): boolean {
  return bytes.length >= RECORD_HEADER_BYTES && bytes.length >= RECORD_HEADER_BYTES + bytes.readUInt16BE(3);
}
