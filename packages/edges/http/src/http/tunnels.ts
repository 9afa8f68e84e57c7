import type { IncomingMessage } from "node:http";
import { BlockList, isIPv4, type Socket } from "node:net";
import type { OpenTunnel } from "@pi-controller/feature";
import { MeshError } from "@pi-controller/schema";
import { endsOf } from "./connection-info.ts";

/** Tunnels may be idle for hours, so only TCP's probes find out that one end has lost power. */
const KEEP_ALIVE_MS = 15_000;

/** Some clients send a password only after this challenge. Python's never does, and shows only the status line. */
const CHALLENGE = [
  "HTTP/1.1 407 No proxy password was sent. Use pictl clusters kubeconfig --no-failover for this client",
  'Proxy-Authenticate: Basic realm="kubectl"',
  "Connection: close",
  "Content-Length: 0",
].join("\r\n");

const privateNetworks = new BlockList();
privateNetworks.addSubnet("10.0.0.0", 8);
privateNetworks.addSubnet("100.64.0.0", 10);
privateNetworks.addSubnet("127.0.0.0", 8);
privateNetworks.addSubnet("169.254.0.0", 16);
privateNetworks.addSubnet("172.16.0.0", 12);
privateNetworks.addSubnet("192.168.0.0", 16);

/**
 * Serves a CONNECT request (RFC 9110 section 9.3.6). It needs no TLS, because the client uses that with the server
 * at the other end.
 *
 * @param head the bytes that followed the request
 * @throws MeshError PERMISSION_DENIED for a client on the internet; whatever `open` throws
 */
export async function serveTunnel(open: OpenTunnel, request: IncomingMessage, head: Buffer): Promise<void> {
  const { headers, socket: client } = request;
  if (isPortForwarded(endsOf(client))) {
    throw new MeshError("PERMISSION_DENIED", "This node opens no tunnels for clients on the internet");
  }
  const credentials = /^Basic (\S+)$/i.exec(headers["proxy-authorization"] ?? "")?.[1];
  if (credentials === undefined) {
    client.end(`${CHALLENGE}\r\n\r\n`, () => client.destroy());
    return;
  }
  const [user = "", password = ""] = Buffer.from(credentials, "base64").toString().split(":");
  const server = await open({ user, password });
  if (client.destroyed) {
    server.destroy();
    return;
  }
  client.write("HTTP/1.1 200 OK\r\n\r\n");
  server.write(head);
  forward(client, server);
  forward(server, client);
}

/** Whether a router has forwarded the connection from the internet. Its owner meant to publish only the web page. */
export function isPortForwarded(ends: Readonly<Record<"remoteAddress" | "localAddress", string>>): boolean {
  const { localAddress, remoteAddress } = ends;
  return isIPv4(localAddress) && privateNetworks.check(localAddress) && !privateNetworks.check(remoteAddress);
}

function forward(from: Socket, to: Socket): void {
  from.setTimeout(0).setNoDelay().setKeepAlive(true, KEEP_ALIVE_MS);
  from.on("error", () => to.destroy());
  from.on("close", () => (from.readableEnded ? to.destroySoon() : to.destroy()));
  from.pipe(to);
}
