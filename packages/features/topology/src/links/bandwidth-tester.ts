import type { IncomingRequest } from "@pi-controller/mesh";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { BandwidthResult } from "../contract/index.ts";
import type { Components } from "./components.ts";
import { measureRoundTrip } from "./probe.ts";
import { type TestRun, TRANSFER_METHOD } from "./protocol.ts";
import { MAX_CHUNK_BYTES, measureTransfer } from "./transfer.ts";

/** A chunk starts with the size of the response that it asks for. */
const HEADER_BYTES = 4;
const CHUNK_TIMEOUT_MS = 2_000;
/** Time for a test to connect and to finish its last chunks, on top of its two transfers. */
const GRACE_MS = 6_000;

interface Reservation {
  readonly test: TestRun;
  /** Monotonic. A node is free again after this time, even if the test's coordinator has died. */
  readonly expiresMs: number;
  /** The bytes that the other node may still transfer, in both directions together. */
  remainingBytes: number;
}

type TesterComponents = Pick<Components, "clock" | "membership" | "network">;

/** This node's side of bandwidth tests. It takes part in one at a time, whether it measures or responds. */
export class BandwidthTester {
  readonly #components: TesterComponents;
  #reservation: Reservation | undefined;

  constructor(components: TesterComponents) {
    this.#components = components;
  }

  /** Reserves this node as the responding side. @throws MeshError RESOURCE_EXHAUSTED during another test */
  accept(test: TestRun): void {
    this.#reserve(test, 2 * test.maxBytes);
  }

  release(id: string): void {
    if (this.#reservation?.test.id === id) this.#reservation = undefined;
  }

  /** Measures both directions in turn. @throws MeshError RESOURCE_EXHAUSTED during another test; UNAVAILABLE */
  async run(test: TestRun): Promise<BandwidthResult> {
    const { clock, membership } = this.#components;
    const { from, to } = test;
    this.#reserve(test, 0);
    try {
      const { minMs: roundTripMs } = await measureRoundTrip(this.#components, to);
      const limits = { ...test, roundTripMs };
      const forward = await measureTransfer(clock, limits, (bytes) => this.#exchange(to, bytes, 0));
      const backward = await measureTransfer(clock, limits, (bytes) => this.#exchange(to, 0, bytes));
      return { from, to, roundTripMs, forward, backward };
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      const pair = `${membership.nameOf(from)} to ${membership.nameOf(to)}`;
      throw new MeshError("UNAVAILABLE", `The test from ${pair} failed: ${error.message}`);
    } finally {
      this.release(test.id);
    }
  }

  /**
   * Responds to one chunk of an accepted test.
   *
   * @throws MeshError FAILED_PRECONDITION without such a test; INVALID_ARGUMENT beyond its limits
   */
  answer({ from, payload }: Pick<IncomingRequest, "from" | "payload">): Uint8Array {
    const reservation = this.#current();
    if (reservation?.test.from !== from) {
      throw new MeshError(
        "FAILED_PRECONDITION",
        "This node has not accepted a bandwidth test from the sender",
      );
    }
    const received = payload.byteLength - HEADER_BYTES;
    const wanted = received < 0 ? Infinity : new DataView(payload.buffer, payload.byteOffset).getUint32(0);
    if (received + wanted > Math.min(MAX_CHUNK_BYTES, reservation.remainingBytes)) {
      throw new MeshError("INVALID_ARGUMENT", "The chunk is invalid, or exceeds the limits of the test");
    }
    reservation.remainingBytes -= received + wanted;
    return new Uint8Array(wanted);
  }

  async #exchange(peer: NodeId, sendBytes: number, receiveBytes: number): Promise<void> {
    const payload = Buffer.alloc(HEADER_BYTES + sendBytes);
    payload.writeUInt32BE(receiveBytes);
    const options = { timeoutMs: CHUNK_TIMEOUT_MS };
    const { byteLength } = await this.#components.network.request(peer, TRANSFER_METHOD, payload, options);
    if (byteLength !== receiveBytes) {
      throw new MeshError("UNAVAILABLE", `it sent ${byteLength} bytes instead of ${receiveBytes}`);
    }
  }

  #reserve(test: TestRun, remainingBytes: number): void {
    const { clock, membership, network } = this.#components;
    const nowMs = clock.monotonic();
    const current = this.#current();
    if (current !== undefined) {
      throw new MeshError(
        "RESOURCE_EXHAUSTED",
        `${membership.nameOf(network.self)} is busy with another bandwidth test. Try again in a few seconds`,
        { retryAfterMs: Math.ceil(current.expiresMs - nowMs) },
      );
    }
    this.#reservation = { test, remainingBytes, expiresMs: nowMs + 2 * test.durationMs + GRACE_MS };
  }

  #current(): Reservation | undefined {
    const isValid = this.#components.clock.monotonic() < (this.#reservation?.expiresMs ?? -Infinity);
    return isValid ? this.#reservation : undefined;
  }
}
