import type { GatedRequests } from "../../gating/readiness.ts";
import { cancelled } from "../../request-calls.ts";
import type { Answer } from "../../request-handlers.ts";
import type { Connection, SimulatedCall } from "./model.ts";
import { REQUEST_OVERHEAD_BYTES, SimulatedPacket } from "./simulated-packet.ts";
import type { Wire } from "./wire.ts";

interface Components {
  readonly wire: Wire;
  readonly requests: GatedRequests;
}

/** Answers the requests that arrive at one process. */
export class IncomingRequests {
  readonly #wire: Wire;
  readonly #requests: GatedRequests;

  constructor(components: Components) {
    this.#wire = components.wire;
    this.#requests = components.requests;
  }

  /** @param connection the local end of the connection on which the call arrived */
  async answer(connection: Connection, call: SimulatedCall): Promise<void> {
    const { method, payload, timeoutMs } = call;
    const cancel = new AbortController();
    connection.answering.set(cancel, call);
    const incoming = { from: connection.remote.self, method, payload, timeoutMs, signal: cancel.signal };
    const answer = await this.#requests(incoming, connection.readiness);
    // Send nothing if the call was cancelled or the connection has closed.
    if (!connection.answering.delete(cancel) || cancel.signal.aborted) return;
    this.#send(connection, call, answer);
  }

  /** Handles a cancellation by the caller. */
  cancel(connection: Connection, call: SimulatedCall): void {
    for (const [cancel, answered] of connection.answering) {
      if (answered === call) cancel.abort(cancelled(call.method));
    }
  }

  #send({ local, remote }: Connection, call: SimulatedCall, answer: Answer): void {
    const bodyBytes = answer.ok ? answer.payload.byteLength : answer.message.length;
    const packet = new SimulatedPacket({
      kind: "answer",
      name: call.method,
      bytes: REQUEST_OVERHEAD_BYTES + bodyBytes,
      lossy: !call.reliable,
      from: local.host,
      to: remote.host,
      target: remote,
      refuse: () => local.loseConnectionTo(remote.self, call.connection.serials),
      // A caller who has lost the connection has settled the request already.
      deliver: () => call.connection.calls.settle(call.id, answer),
    });
    this.#wire.carry(local, packet);
  }
}
