// Code shared by the HTTP and gRPC function clients.
import type { Readable } from "node:stream";
import { MAX_RELAYED_BYTES, type RelayRequest, type RelayResponse } from "@pi-controller/procedures/relay";
import { type Clock, errorCode } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { NotDelivered } from "../call.ts";
import type { Connections } from "./replica-pool.ts";

/** Long enough for TCP to repeat a lost SYN once. */
export const CONNECT_TIMEOUT_MS = 2_000;

export interface ClientComponents {
  readonly clock: Clock;
  readonly reader: ResponseReader;
}

export interface Invocation {
  /** The Service's cluster-local name, by which Knative's ingress routes. */
  readonly authority: string;
  readonly classId: string;
  readonly partition: number;
  readonly binding: string;
  readonly objectId: string | undefined;
  readonly request: RelayRequest;
  readonly timeoutMs: number;
  /** Aborts at the deadline, or when the caller has gone. */
  readonly signal: AbortSignal;
}

/** The connections to one replica. */
export interface FunctionClient extends Connections {
  /** @throws NotDelivered; the signal's reason; MeshError UNAVAILABLE if the function may have run */
  invoke(invocation: Invocation): Promise<RelayResponse>;
}

export function cannotConnect(error: unknown): NotDelivered {
  return new NotDelivered(`could not connect to its replicas (${errorCode(error) ?? "no response"})`, error);
}

export function connectionLost(error?: unknown): MeshError {
  const code = errorCode(error);
  const reason = code === undefined ? "" : ` (${code})`;
  return new MeshError("UNAVAILABLE", `The function sent no complete response${reason}. It may have run`, {
    cause: error,
  });
}

export function invalidAnswer(problem: string): MeshError {
  return new MeshError("UNAVAILABLE", `The function's response ${problem}`);
}

const MAX_HELD_BYTES = 64 * 1024 * 1024;

/** Reads the responses of functions within one memory limit, so that many large and slow ones cannot exhaust a node. */
export class ResponseReader {
  #heldBytes = 0;

  /** @throws MeshError UNAVAILABLE */
  async read(stream: Readable): Promise<Buffer> {
    const chunks: Buffer[] = [];
    let bytes = 0;
    try {
      for await (const chunk of stream as AsyncIterable<Buffer>) {
        bytes += chunk.byteLength;
        this.#heldBytes += chunk.byteLength;
        if (bytes > MAX_RELAYED_BYTES) throw invalidAnswer(`is larger than ${MAX_RELAYED_BYTES} bytes`);
        if (this.#heldBytes > MAX_HELD_BYTES)
          throw invalidAnswer("was dropped because too many large responses are in progress");
        chunks.push(chunk);
      }
      return Buffer.concat(chunks);
    } catch (error) {
      throw error instanceof MeshError ? error : connectionLost(error);
    } finally {
      this.#heldBytes -= bytes;
    }
  }
}
