import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { errorCode, errorMessage } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";

export interface Listener {
  readonly port: number;
  /** Stops accepting connections, and leaves the open ones alone. */
  close(): void;
}

const NO_IPV6: readonly (string | undefined)[] = ["EADDRNOTAVAIL", "EAFNOSUPPORT"];

/**
 * Listens on both loopback addresses, because clients resolve `localhost` to either.
 *
 * @param port 0 for any free one
 * @throws MeshError FAILED_PRECONDITION if it is taken
 */
export async function listenOnLoopback(port: number, onSocket: (socket: Socket) => void): Promise<Listener> {
  const servers: Server[] = [];
  const close = () => {
    for (const server of servers) server.close();
  };
  const listen = async (host: string, at: number) => {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, onSocket).listen(at, host);
    await once(server, "listening");
    servers.push(server);
    return (server.address() as AddressInfo).port;
  };
  try {
    const bound = await listen("127.0.0.1", port);
    await listen("::1", bound).catch((error: unknown) => {
      if (!NO_IPV6.includes(errorCode(error))) throw error;
    });
    return { port: bound, close };
  } catch (error) {
    close();
    // The port that was free for IPv4 is taken for IPv6.
    if (port === 0 && errorCode(error) === "EADDRINUSE" && servers.length > 0)
      return listenOnLoopback(port, onSocket);
    const reason =
      errorCode(error) === "EADDRINUSE" ? "pigpiod or another program is using it" : errorMessage(error);
    const message = `Cannot listen on port ${port}: ${reason}. Choose another one with --port`;
    throw new MeshError("FAILED_PRECONDITION", message, { cause: error });
  }
}
