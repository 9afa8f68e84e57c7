import { type AddressInfo, createServer, type Socket } from "node:net";
import { FatalError } from "./log.ts";

/**
 * Listens on a TCP port.
 *
 * @param host undefined for all addresses
 * @param port 0 for any free one
 * @returns the port
 * @throws FatalError in K3s' words, if the port is taken
 */
export function listen(
  host: string | undefined,
  port: number,
  onConnection: (socket: Socket) => void,
): Promise<number> {
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    onConnection(socket);
  });
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => {
      const reason = error.code === "EADDRINUSE" ? "address already in use" : error.message;
      reject(new FatalError(`listen tcp ${host ?? ""}:${port}: bind: ${reason}`));
    });
    server.listen({ port, ...(host === undefined ? {} : { host }) }, () =>
      resolve((server.address() as AddressInfo).port),
    );
  });
}

/** Passes bytes both ways until either side closes. */
export function splice(one: Socket, other: Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.pipe(to);
    from.on("error", () => to.destroy()).on("close", () => to.end());
  }
}
