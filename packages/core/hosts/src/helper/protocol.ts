// The protocol on the helper's socket. Each action has its own connection, and each message is one line of JSON:
//   > {"act":"installK3s","arguments":[{...}]}
//   < {"send":"program"}                 the helper requests a file that it does not have yet
//   > {"bytes":68157440} followed by that many bytes
//   < {"result":...} or {"error":{"code":...,"message":...,"fields":...}}

import type { Socket } from "node:net";
import { type ErrorCode, type FieldProblem, MeshError } from "@pi-controller/schema";

export const HELPER_SOCKET = "/run/pi-controller-helper.sock";
/** Completes a message such as "This needs ...". */
export const NO_HELPER =
  "the root helper, which is not running on this node: install the Debian package of Pi-Controller, or start pi-controller-helper.socket";

/** The largest files are K3s' program (70 MB) and its images (200 MB). */
export const MAX_UPLOAD_BYTES = 2 * 2 ** 30;
/** The longest request is a job with its script and secrets. */
export const MAX_LINE_BYTES = 128 * 1024;
export const MAX_ANSWER_BYTES = 2 * 1_048_576;

export interface Failure {
  readonly code: ErrorCode;
  readonly message: string;
  readonly fields?: readonly FieldProblem[];
}

export type Answer = { readonly send: string } | { readonly result: unknown } | { readonly error: Failure };

const NEW_LINE = 10;

/** Reads lines and counted bytes from the same socket. */
export class SocketReader {
  readonly #chunks: AsyncIterator<Buffer>;
  #rest: Buffer = Buffer.alloc(0);

  constructor(socket: Socket) {
    this.#chunks = socket[Symbol.asyncIterator]();
  }

  /**
   * Reads one line of JSON.
   *
   * @throws MeshError INVALID_ARGUMENT if it is not JSON or exceeds `maxBytes`; UNAVAILABLE if the connection closes
   */
  async json(maxBytes: number): Promise<unknown> {
    let end = this.#rest.indexOf(NEW_LINE);
    while (end === -1) {
      if (this.#rest.length > maxBytes) {
        throw new MeshError("INVALID_ARGUMENT", `Expected a line of at most ${maxBytes} bytes`);
      }
      this.#rest = Buffer.concat([this.#rest, await this.#next()]);
      end = this.#rest.indexOf(NEW_LINE);
    }
    const line = this.#rest.toString("utf8", 0, end);
    this.#rest = this.#rest.subarray(end + 1);
    try {
      return JSON.parse(line);
    } catch {
      throw new MeshError("INVALID_ARGUMENT", "Expected a line of JSON");
    }
  }

  /** @throws MeshError UNAVAILABLE if the connection closes early */
  async *bytes(count: number): AsyncGenerator<Uint8Array> {
    let left = count;
    while (left > 0) {
      const chunk = this.#rest.length > 0 ? this.#rest : await this.#next();
      this.#rest = chunk.subarray(left);
      left -= Math.min(left, chunk.length);
      yield chunk.subarray(0, chunk.length - this.#rest.length);
    }
  }

  /** Reads to the end. Closing with unread input would reset the connection, and the caller could lose our answer. */
  async discard(): Promise<void> {
    this.#rest = Buffer.alloc(0);
    while ((await this.#chunks.next()).done !== true);
  }

  async #next(): Promise<Buffer> {
    const { done, value } = await this.#chunks.next();
    if (done === true)
      throw new MeshError("UNAVAILABLE", "The connection was closed in the middle of a message");
    return value;
  }
}
