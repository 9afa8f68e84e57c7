import type { NodeId } from "@pi-controller/schema";
import type { Host, Peer } from "./model.ts";
import type { PacketKind } from "./traffic-counters.ts";

interface PacketFields {
  readonly kind: PacketKind;
  /** The method, topic or connection operation. */
  readonly name: string;
  /** On the wire, headers included. */
  readonly bytes: number;
  /** False if TCP retransmits it until it arrives. */
  readonly lossy: boolean;
  readonly from: Host;
  readonly to: Host;
  /** The destination process; undefined if the kernel handles it, regardless of its processes. */
  readonly target: Peer | undefined;
  readonly deliver: () => void;
  /** Called on the sender's side if the destination process is gone. */
  readonly refuse?: (() => void) | undefined;
}

/** One message on a simulated network. There are many, so a class gives them all the same object shape. */
export class SimulatedPacket {
  readonly kind: PacketKind;
  readonly name: string;
  readonly bytes: number;
  readonly lossy: boolean;
  readonly from: Host;
  readonly to: Host;
  readonly target: Peer | undefined;
  readonly deliver: () => void;
  readonly refuse: (() => void) | undefined;

  constructor(fields: PacketFields) {
    this.kind = fields.kind;
    this.name = fields.name;
    this.bytes = fields.bytes;
    this.lossy = fields.lossy;
    this.from = fields.from;
    this.to = fields.to;
    this.target = fields.target;
    this.deliver = fields.deliver;
    this.refuse = fields.refuse;
  }

  /** Creates a message that opens, closes or cleans up a connection. */
  static control(
    name: string,
    ends: Pick<PacketFields, "from" | "to" | "target">,
    deliver: () => void,
    { bytes = CONTROL_BYTES, refuse, lossy = false }: Partial<PacketFields> = {},
  ): SimulatedPacket {
    return new SimulatedPacket({ kind: "control", name, bytes, lossy, ...ends, deliver, refuse });
  }
}

/** An event for observers of a simulated network. */
export type WireEvent =
  | {
      readonly event: "sent" | "delivered" | "dropped";
      readonly kind: PacketKind;
      readonly name: string;
      readonly from: NodeId;
      readonly to: NodeId;
      readonly bytes: number;
    }
  | { readonly event: "connected" | "lost"; readonly at: NodeId; readonly peer: NodeId };

/** Estimated header size of a request or response, including yamux, noise, TCP and IP. */
export const REQUEST_OVERHEAD_BYTES = 90;
/** The same estimate for a gossipsub message, including its signature, key and topic. */
export const GOSSIP_OVERHEAD_BYTES = 270;
/** Estimated cost of connecting, in each direction (TCP, noise, yamux, identify). */
export const HANDSHAKE_BYTES = 1_000;
/** Segments without payload. */
export const CONTROL_BYTES = 60;
