import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { abortable } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { type ForwardingSettings, syslogPort } from "../contract/index.ts";

/** Port: a stream of bytes to a syslog server. */
export interface SyslogConnection {
  /** Aborts, with the reason, when the connection has ended. */
  readonly closed: AbortSignal;
  /** Resolves when the kernel has taken the bytes. Rejects if the connection ends first. */
  write(bytes: Uint8Array): Promise<void>;
  /** How many of the written bytes the server's machine has received, at least. */
  acknowledgedBytes(): Promise<number>;
}

/** @param signal closes the connection, or gives up on it */
export type ConnectSyslog = (settings: ForwardingSettings, signal: AbortSignal) => Promise<SyslogConnection>;

const CONNECT_TIMEOUT_MS = 15_000;
const CLOSE_TIMEOUT_MS = 1_000;
const KEEP_ALIVE_MS = 60_000;

/** Connects by TCP or TLS. TLS checks the server's certificate and name. */
export const connectSyslog: ConnectSyslog = async (settings, signal) => {
  signal.throwIfAborted();
  const { ca, host, transport } = settings;
  const address = { host, port: syslogPort(settings) };
  const socket =
    transport === "tls"
      ? connectTls({
          ...address,
          ...(ca !== undefined && { ca }),
          ...(isIP(host) === 0 && { servername: host }),
        })
      : connect(address);
  const closed = new AbortController();
  const close = (reason: unknown) => {
    closed.abort(reason);
    signal.removeEventListener("abort", onAbort);
    // Close gracefully if possible, or the server logs an error. Otherwise the timeout destroys the socket.
    if (socket.writable && !socket.connecting) socket.unref().setTimeout(CLOSE_TIMEOUT_MS).destroySoon();
    else socket.destroy();
  };
  const onAbort = () => close(signal.reason);
  signal.addEventListener("abort", onAbort);
  socket.on("error", close);
  socket.on("end", () => close(new MeshError("UNAVAILABLE", "The server closed the connection")));
  socket.on("timeout", () => close(new MeshError("UNAVAILABLE", "The server did not respond")));
  socket.setTimeout(CONNECT_TIMEOUT_MS);
  // The server sends nothing, but a close is only detected while the socket is being read.
  socket.resume();
  await abortable(once(socket, transport === "tls" ? "secureConnect" : "connect"), closed.signal);
  socket.setTimeout(0).setKeepAlive(true, KEEP_ALIVE_MS);

  let flushedBytes = 0;
  return {
    closed: closed.signal,
    async write(bytes) {
      const written = new Promise<void>((resolve, reject) => {
        socket.write(bytes, (error) => (error ? reject(error) : resolve()));
      });
      await abortable(written, closed.signal);
      flushedBytes += bytes.length;
    },
    async acknowledgedBytes() {
      const flushed = flushedBytes;
      return flushed - (await queuedBytes(socket));
    },
  };
};

/** Node has no call for the size of a socket's send queue, but Linux lists it. Elsewhere it counts as empty. */
async function queuedBytes({ localPort = 0, remoteFamily, remotePort = 0 }: Socket): Promise<number> {
  const path = remoteFamily === "IPv6" ? "/proc/net/tcp6" : "/proc/net/tcp";
  const table = await readFile(path, "latin1").catch(() => "");
  const hex = (port: number) => port.toString(16).padStart(4, "0");
  // The columns are local address, remote address, state (01 is established) and `tx_queue:rx_queue`.
  const row = new RegExp(`:${hex(localPort)} \\w+:${hex(remotePort)} 01 (\\w+):`, "i").exec(table);
  return Number.parseInt(row?.[1] ?? "0", 16);
}
