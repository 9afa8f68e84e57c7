// Compresses responses, which the server of grpc-js cannot do. compression.test.ts fails if an upgrade changes the private members
// used here.
import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from "node:http2";
import { gzip } from "node:zlib";
import type { ServerInterceptingCallInterface } from "@grpc/grpc-js";
import { streamOf } from "./transport-guards.ts";

/** A smaller message fits into one packet anyway. */
const MIN_BYTES = 1_024;
/** zlib's default of 6 takes much more time on a Pi, for little gain. */
const LEVEL = 3;
/** A message's prefix: the compression flag, and the length in four bytes. */
const PREFIX_BYTES = 5;

const acceptingGzip = new WeakSet<ServerHttp2Stream>();

/** Records whether a call accepts gzip, because grpc-js removes that header from the metadata. */
export function noteAcceptedEncodings(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
  const accepted = String(headers["grpc-accept-encoding"]).split(",");
  if (accepted.some((encoding) => encoding.trim() === "gzip")) acceptingGzip.add(stream);
}

/**
 * Compresses the large messages of a call whose client accepts gzip. The work is done off the event loop, and the order stays
 * because grpc-js writes one message at a time.
 *
 * @param hasSecret asked for each message. A compressed size would tell an eavesdropper how much a secret resembles the text around it
 */
export function compressResponses(
  transport: ServerInterceptingCallInterface,
  hasSecret: () => boolean,
): void {
  const stream = streamOf(transport);
  if (!acceptingGzip.has(stream)) return;
  const [respond, write] = [stream.respond.bind(stream), stream.write.bind(stream)];
  stream.respond = (headers, options) => {
    // grpc-js never uses the array form of headers.
    const given = headers as OutgoingHttpHeaders;
    // The header only names the algorithm: each message says whether it is compressed.
    respond(options?.endStream === true ? given : { ...given, "grpc-encoding": "gzip" }, options);
  };
  const writeMessage = (frame: Buffer, done: (error?: Error | null) => void): boolean => {
    const message = frame.subarray(PREFIX_BYTES);
    if (message.length < MIN_BYTES || hasSecret()) return write(frame, done);
    gzip(message, { level: LEVEL }, (error, compressed) => {
      if (!stream.writable) done(new Error("The call has ended"));
      else
        write(
          error === null && compressed.length < message.length ? compressedFrame(compressed) : frame,
          done,
        );
    });
    return false;
  };
  Object.assign(stream, { write: writeMessage });
}

function compressedFrame(message: Buffer): Buffer {
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt8(1, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}
