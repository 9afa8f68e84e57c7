import { inPieces, RESPONSE_BYTES } from "@pi-controller/hardware/pigpio-wire";

export interface Request {
  readonly command: number;
  readonly p1: number;
  readonly p2: number;
  readonly extension: Buffer;
}

/** A number, or bytes that follow the response, whose count is then the result. */
export type Result = number | readonly number[];

/** A request's header is laid out like a response, with the extension's length in place of the result. */
const HEADER_BYTES = RESPONSE_BYTES;
/** pigpiod's own limit. */
const MAX_EXTENSION_BYTES = 65_535;
/** pigpio 78 ends at 118. The start of an HTTP request, TLS handshake or STUN message reads as a much higher number. */
const LAST_COMMAND = 255;

/**
 * Decodes a stream of requests.
 *
 * @returns a function that consumes the stream's chunks. It throws at the first header that is not pigpio's, without
 *   looking further, so that no command can be smuggled in behind the headers of another protocol.
 */
export function requestDecoder(onRequest: (request: Request) => void): (chunk: Buffer) => void {
  let header: Buffer | undefined;
  return inPieces(
    () => header?.readUInt32LE(12) ?? HEADER_BYTES,
    (piece) => {
      if (header === undefined) {
        if (piece.readUInt32LE(0) > LAST_COMMAND || piece.readUInt32LE(12) > MAX_EXTENSION_BYTES) {
          throw new Error("the client is not using the pigpio protocol");
        }
        header = piece;
        return;
      }
      const [command, p1, p2] = [header.readUInt32LE(0), header.readUInt32LE(4), header.readUInt32LE(8)];
      header = undefined;
      onRequest({ command, p1, p2, extension: piece });
    },
  );
}

export function encodeResponse({ command, p1, p2 }: Request, result: Result): Buffer {
  const [word, data] = typeof result === "number" ? [result, []] : [result.length, result];
  const bytes = Buffer.alloc(RESPONSE_BYTES + data.length);
  bytes.writeUInt32LE(command, 0);
  bytes.writeUInt32LE(p1, 4);
  bytes.writeUInt32LE(p2, 8);
  bytes.writeUInt32LE(word >>> 0, 12);
  bytes.set(data, RESPONSE_BYTES);
  return bytes;
}

/** The third parameter of a command that has one; 0 if it was left out. */
export function thirdParameter({ extension }: Request): number {
  return extension.length < 4 ? 0 : extension.readUInt32LE(0);
}
