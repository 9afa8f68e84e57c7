import type { Clock } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import type { ConnectionReadiness } from "../../gating/readiness.ts";
import { NotConnectedError, PendingRequests } from "../../request-calls.ts";
import type { LinkDirection } from "./link-direction.ts";
import type { Connection, Peer, SimulatedCall } from "./model.ts";

/** One end of a connection. */
export class SimulatedConnection implements Connection {
  /** The process that owns this end. */
  readonly local: Peer;
  readonly remote: Peer;
  readonly readiness: ConnectionReadiness;
  readonly calls: PendingRequests;
  /** The link direction towards the other end. */
  readonly outgoing: LinkDirection;
  /** Serial numbers of the dials that opened it; two if both sides dialled at once. */
  readonly serials: number[];
  /** The requests being answered. */
  readonly answering = new Map<AbortController, SimulatedCall>();
  readonly circuits = new Set<{ close(): void }>();
  reservedUntilMs = Number.NEGATIVE_INFINITY;
  /** Resolves when this side's introduction succeeds, and rejects if the connection must not be used. */
  introduced: Promise<void> = Promise.resolve();
  /** True once it has been introduced: it carries requests and gossip from then on. */
  ready = false;
  /** Whether higher layers were notified of a connection to this peer: this one, or one that it replaced. */
  announced: boolean;
  dialler: NodeId;
  openedAtMs: number;

  constructor(
    components: { readonly clock: Clock },
    ends: {
      local: Peer;
      remote: Peer;
      dialler: NodeId;
      serial: number;
      readiness: ConnectionReadiness;
      outgoing: LinkDirection;
      announced: boolean;
    },
  ) {
    this.local = ends.local;
    this.remote = ends.remote;
    this.dialler = ends.dialler;
    this.serials = [ends.serial];
    this.readiness = ends.readiness;
    this.outgoing = ends.outgoing;
    this.announced = ends.announced;
    this.calls = new PendingRequests(components);
    this.openedAtMs = components.clock.now();
  }

  /** Fails all requests in flight. */
  close(): void {
    const lost = new NotConnectedError(this.remote.self, "the connection was lost");
    this.readiness.close();
    this.calls.failAll(lost);
    for (const cancel of this.answering.keys()) cancel.abort(lost);
    this.answering.clear();
    for (const circuit of this.circuits) circuit.close();
  }
}
