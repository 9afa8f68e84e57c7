// Clients that read one pin with Node's own transports and prepared requests, so that no client library is measured.
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { Agent, type RequestOptions, request } from "node:https";
import { connect } from "node:net";
import type { Readable } from "node:stream";
import { command, decodeResponse, encodeCommand } from "@pi-controller/hardware/pigpio-wire";

/** Reads over one connection, which stays open until the process ends. */
export interface PinReader {
  /** Resolves with the last byte of the response. */
  read(): Promise<Buffer>;
  /** Whether the response has the pin's level, so that no refusal counts as a read. */
  isValid(response: Buffer): boolean;
}

/** A reserved input that reads high. */
export interface Target {
  readonly url: string;
  /** The mesh's root certificate. */
  readonly ca: string;
  readonly token: string;
  readonly reservation: string;
}

export function restReader(target: Target): PinReader {
  return {
    read: httpsReader(target, `/api/v2/pins/${target.reservation}`, {}),
    isValid: (response) => response.includes('"level":"high"'),
  };
}

/** Calls the tool `read_pins`, with the protocol revision that needs no handshake. */
export function mcpReader(target: Target): PinReader {
  const [version, method, name] = ["2026-07-28", "tools/call", "read_pins"];
  const _meta = {
    "io.modelcontextprotocol/protocolVersion": version,
    "io.modelcontextprotocol/clientInfo": { name: "bench", version: "1" },
    "io.modelcontextprotocol/clientCapabilities": {},
  };
  const params = { name, arguments: { pin: target.reservation }, _meta };
  const headers = {
    accept: "application/json, text/event-stream",
    "content-type": "application/json",
    "mcp-protocol-version": version,
    "mcp-method": method,
    "mcp-name": name,
  };
  const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
  return {
    read: httpsReader(target, "/mcp", { method: "POST", headers }, body),
    // The tool's result is JSON inside a JSON string.
    isValid: (response) => response.includes(String.raw`\"value\":\"high\"`),
  };
}

/** Protocol Buffers tags, from node_agent.proto: the field's number, then its wire type in three bits. */
const RESERVATION_TAG = (3 << 3) | 2;
const READ_TAG = (6 << 3) | 2;
const LEVEL_HIGH = Buffer.of(7 << 3, 2);

/** Calls `NodeAgent.ControlGPIO` with the action `read`. */
export function grpcReader({ ca, reservation, token, url }: Target): PinReader {
  const id = Buffer.from(reservation);
  const message = Buffer.concat([Buffer.of(RESERVATION_TAG, id.length), id, Buffer.of(READ_TAG, 0)]);
  // Not compressed, and then the length in four bytes.
  const frame = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);
  const headers = {
    ":method": "POST",
    ":path": "/pi_controller.v1.NodeAgent/ControlGPIO",
    "content-type": "application/grpc",
    te: "trailers",
    authorization: `Bearer ${token}`,
  };
  const session = connectHttp2(url, { ca });
  return {
    read: () => bodyOf(session.request(headers).end(frame)),
    isValid: (response) => response.includes(LEVEL_HIGH),
  };
}

/** Source: pigpio.h, "pud". */
const PULL_UP = 2;

/** Sets a pin high, by a pull or a write, and then sends pigpio's READ. */
export async function bridgeReader(port: number, gpio: number, kind: "input" | "output"): Promise<PinReader> {
  const socket = connect({ host: "127.0.0.1", port, noDelay: true });
  const send = async (request: Uint8Array) => {
    socket.write(request);
    const [response] = (await once(socket, "data")) as [Buffer];
    return response;
  };
  await send(
    kind === "input" ? encodeCommand(command.PUD, gpio, PULL_UP) : encodeCommand(command.WRITE, gpio, 1),
  );
  const read = encodeCommand(command.READ, gpio, 0);
  return { read: () => send(read), isValid: (response) => decodeResponse(response).result === 1 };
}

function httpsReader(
  { ca, token, url }: Target,
  path: string,
  {
    headers,
    method,
  }: Pick<RequestOptions, "method"> & { readonly headers?: Readonly<Record<string, string>> },
  body?: string,
): PinReader["read"] {
  const agent = new Agent({ ca, keepAlive: true, maxSockets: 1 });
  const options = { agent, method, headers: { ...headers, authorization: `Bearer ${token}` } };
  const address = new URL(path, url);
  return async () => {
    const [response] = (await once(request(address, options).end(body), "response")) as [IncomingMessage];
    return bodyOf(response);
  };
}

async function bodyOf(stream: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  await once(
    stream.on("data", (chunk: Buffer) => chunks.push(chunk)),
    "end",
  );
  return Buffer.concat(chunks);
}
