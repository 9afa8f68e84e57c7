import { connect, createServer } from "node:net";
import { tryReserve } from "../reservation.ts";

const MESH_PORT_OFFSET = 1_000;

export interface PeerPorts {
  readonly api: number;
  readonly mesh: number;
}

/**
 * Finds free ports for `count` peers, from `first` upwards. Other demos leave them alone until this process ends, even while a
 * peer is loading or switched off.
 *
 * @throws Error if there are too few
 */
export async function reservePorts(first: number, count: number): Promise<PeerPorts[]> {
  const apiPorts = await freePorts(first, count);
  const meshPorts = await freePorts(Math.max(first, ...apiPorts) + MESH_PORT_OFFSET, count);
  return Array.from({ length: count }, (_, index) => {
    const [api, mesh] = [apiPorts[index], meshPorts[index]];
    if (api !== undefined && mesh !== undefined) return { api, mesh };
    throw new Error(`Not enough free ports: ${count} are needed, starting at port ${first}.`);
  });
}

async function freePorts(first: number, count: number): Promise<number[]> {
  const ports: number[] = [];
  for (let port = first; ports.length < count && port <= 65_535; port++) {
    const reservation = await tryReserve(`port ${port}`);
    if (reservation !== undefined && (await isFree(port))) ports.push(port);
    else reservation?.[Symbol.dispose]();
  }
  return ports;
}

/** Whether a loopback port is unused and we may listen on it. */
function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    // Connect first, because a listener on all addresses does not prevent us from binding to one.
    const socket = connect({ port, host: "127.0.0.1" });
    socket.on("connect", () => {
      socket.destroy();
      resolve(false);
    });
    socket.on("error", () => {
      const server = createServer();
      server.on("error", () => resolve(false));
      server.listen({ port, host: "127.0.0.1" }, () => server.close(() => resolve(true)));
    });
  });
}
