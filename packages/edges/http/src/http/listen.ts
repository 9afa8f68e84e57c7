import { once } from "node:events";
import { chmod, chown, rm } from "node:fs/promises";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { MeshError } from "@pi-controller/schema";

interface ListenOptions {
  readonly hosts: readonly string[];
  readonly port: number;
  /** The flag that sets the port, for error messages. */
  readonly portOption: string;
}

/** Attempts to find a port that is free on all addresses. */
const PORT_ATTEMPTS = 5;

/**
 * Listens on one port at all of the given addresses, or at none.
 *
 * @throws MeshError FAILED_PRECONDITION if the port is taken, PERMISSION_DENIED, INVALID_ARGUMENT
 */
export async function listenOnAll(
  options: ListenOptions,
  onConnection: (socket: Socket) => void,
): Promise<readonly Server[]> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await attemptAll(options, onConnection);
    } catch (error) {
      const mayTryAnotherPort = options.port === 0 && options.hosts.length > 1 && attempt < PORT_ATTEMPTS;
      const taken = error instanceof MeshError && error.code === "FAILED_PRECONDITION";
      if (!mayTryAnotherPort || !taken) throw error;
    }
  }
}

export function addressOf(server: Server): AddressInfo | undefined {
  const address = server.address();
  return address === null || typeof address === "string" ? undefined : address;
}

async function attemptAll(
  options: ListenOptions,
  onConnection: (socket: Socket) => void,
): Promise<readonly Server[]> {
  const servers: Server[] = [];
  let { port } = options;
  try {
    for (const host of options.hosts) {
      const server = createServer({ allowHalfOpen: true, noDelay: true }, onConnection);
      // `::` also accepts IPv4, unless IPv4 has a listener of its own.
      const where = { host, port, ipv6Only: options.hosts.length > 1 };
      // Without the start's signal, which would close the server if it aborted later.
      await once(server.listen(where), "listening").catch((error: NodeJS.ErrnoException) => {
        throw listenError(error, where, options.portOption);
      });
      servers.push(server);
      port = addressOf(server)?.port ?? port;
    }
    return servers;
  } catch (error) {
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
    throw error;
  }
}

function listenError(
  error: NodeJS.ErrnoException,
  { host, port }: { readonly host: string; readonly port: number },
  portOption: string,
): Error {
  const options = { cause: error };
  if (error.code === "EADDRINUSE") {
    const message = `Port ${port} on ${host} is in use by another program: choose another port with ${portOption}`;
    return new MeshError("FAILED_PRECONDITION", message, options);
  }
  if (error.code === "EACCES") {
    const message = `This user cannot listen on port ${port}: choose a port above 1023 with ${portOption}`;
    return new MeshError("PERMISSION_DENIED", message, options);
  }
  if (error.code === "EADDRNOTAVAIL" || error.code === "ENOTFOUND") {
    return new MeshError("INVALID_ARGUMENT", `${host} is not an address of this machine`, options);
  }
  return error;
}

/** A Unix socket on which local users need no login, because the kernel identifies them. */
export interface UserSocket {
  readonly path: string;
  /** The Unix group whose members may connect. */
  readonly groupId: number;
  /** Returns the name of the Unix user at the other end. @throws if it cannot be determined */
  readonly userOf: (socket: Socket) => string;
}

/** @throws system errors, for example if this process is not in the group */
export async function listenForUsers(
  { groupId, path }: Pick<UserSocket, "groupId" | "path">,
  onConnection: (socket: Socket) => void,
): Promise<Server> {
  // A peer that was killed leaves its socket behind.
  await rm(path, { force: true });
  const server = createServer({ allowHalfOpen: true }, onConnection);
  await new Promise<void>((resolve, reject) => server.once("error", reject).listen(path, resolve));
  try {
    await chown(path, process.getuid?.() ?? -1, groupId);
    await chmod(path, 0o660);
    return server;
  } catch (error) {
    server.close();
    throw error;
  }
}
