// An HTTP/2 stream as the request and response that Koa expects. Node's own compatibility classes do not fit: they end an aborted
// body like a complete one, hide the socket behind a proxy, and queue a large response at once.
import { type IncomingHttpHeaders, type OutgoingHttpHeader, validateHeaderValue } from "node:http";
import type { ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { Readable, Writable } from "node:stream";
import { toError } from "@pi-controller/runtime";
import { clientGone } from "../http/problem.ts";

/** The parts of `IncomingMessage` that Koa and this edge use. Its headers are those that HTTP/1.1 would have. */
export class Http2Request extends Readable {
  readonly httpVersionMajor = 2;
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly socket: Socket;
  /** Whether the whole body has arrived. */
  complete = false;
  readonly #stream: ServerHttp2Stream;

  constructor(stream: ServerHttp2Stream, fields: IncomingHttpHeaders, socket: Socket) {
    super();
    this.#stream = stream;
    this.socket = socket;
    this.method = String(fields[":method"]);
    this.url = String(fields[":path"]);
    this.headers = Object.fromEntries(Object.entries(fields).filter(([name]) => !name.startsWith(":")));
    if (fields[":authority"] !== undefined) this.headers.host = String(fields[":authority"]);
    // In HTTP/2, no header has to announce a body.
    if (!stream.endAfterHeaders && fields["content-length"] === undefined)
      this.headers["transfer-encoding"] = "chunked";
    // A reader of the body gets the error. Without one, it must not end the process.
    this.on("error", () => {});
    stream.on("data", (chunk: Buffer) => {
      if (!this.destroyed && !this.push(chunk)) stream.pause();
    });
    const abort = () => {
      if (!this.complete) this.destroy(clientGone());
    };
    stream.once("aborted", abort).once("close", abort);
    // Node also ends a stream that has been reset.
    stream.once("end", () => (stream.closed ? abort() : this.#finish()));
    if (stream.endAfterHeaders) this.#finish();
  }

  override _read(): void {
    this.#stream.resume();
  }

  /** Discards the rest of the body. The stream stays open for the response. */
  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#stream.resume();
    done(error);
  }

  #finish(): void {
    if (this.complete) return;
    this.complete = true;
    this.push(null);
  }
}

/** They describe an HTTP/1.1 connection, and make an HTTP/2 message malformed (RFC 9113 section 8.2.2). */
const CONNECTION_HEADERS = /^(connection|keep-alive|proxy-connection|te|transfer-encoding|upgrade)$/;

/** Queued data counts against the connection's memory limit, beyond which Node refuses all new requests. */
const SLICE_BYTES = 64 * 1024;

/** The parts of `ServerResponse` that Koa and this edge use. */
export class Http2Response extends Writable {
  statusCode = 200;
  /** Koa watches this to learn that the client has gone. */
  readonly socket: ServerHttp2Stream;
  readonly #headers = new Map<string, OutgoingHttpHeader>();

  constructor(stream: ServerHttp2Stream) {
    super();
    this.socket = stream;
    stream.once("aborted", () => this.destroy()).once("close", () => this.destroy());
  }

  get headersSent(): boolean {
    return this.socket.headersSent;
  }

  /** @throws TypeError for a value that no header may have */
  setHeader(name: string, value: OutgoingHttpHeader): this {
    validateHeaderValue(name, String(value));
    const key = name.toLowerCase();
    // GOAWAY goes out before this response, so the client's next request takes a new connection. The firewall relies on that.
    if (key === "connection" && value === "close") this.socket.session?.close();
    if (!CONNECTION_HEADERS.test(key)) this.#headers.set(key, value);
    return this;
  }

  getHeader(name: string): OutgoingHttpHeader | undefined {
    return this.#headers.get(name.toLowerCase());
  }

  hasHeader(name: string): boolean {
    return this.#headers.has(name.toLowerCase());
  }

  removeHeader(name: string): void {
    this.#headers.delete(name.toLowerCase());
  }

  getHeaderNames(): string[] {
    return [...this.#headers.keys()];
  }

  getHeaders(): Record<string, OutgoingHttpHeader> {
    return Object.fromEntries(this.#headers);
  }

  writeContinue(): void {
    if (!this.socket.closed && !this.headersSent) this.socket.additionalHeaders({ ":status": 100 });
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    const error = this.#sendHeaders({ endStream: false });
    if (error === undefined) this.#sendBody(chunk, done);
    else done(error);
  }

  override _final(done: (error?: Error) => void): void {
    const error = this.#sendHeaders({ endStream: true });
    if (error === undefined) this.socket.end(() => done());
    else done(error);
  }

  /** Resets the stream of an unfinished response, so that the client cannot take a part for the whole. */
  override _destroy(error: Error | null, done: () => void): void {
    if (!this.writableFinished) this.socket.destroy(error ?? new Error("The response was cut short"));
    // The stream reports the error.
    done();
  }

  /** Sends the headers once. @returns the error if the stream is closed or Node rejects them */
  #sendHeaders(options: { readonly endStream: boolean }): Error | undefined {
    try {
      if (!this.headersSent)
        this.socket.respond({ ...this.getHeaders(), ":status": this.statusCode }, options);
      return undefined;
    } catch (error) {
      return toError(error);
    }
  }

  #sendBody(chunk: Buffer, done: () => void): void {
    // Node has ended the stream if the method or status allows no body.
    if (chunk.length === 0 || !this.socket.writable) done();
    else {
      const sendRest = () => this.#sendBody(chunk.subarray(SLICE_BYTES), done);
      if (this.socket.write(chunk.subarray(0, SLICE_BYTES))) sendRest();
      else this.socket.once("drain", sendRest);
    }
  }
}
