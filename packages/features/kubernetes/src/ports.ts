import type {
  BusResult,
  GpioChange,
  GpioValue,
  I2cTransaction,
  NodeGpio,
  Observed,
  ReservationId,
  ReservationRecord,
  ReservationRequest,
} from "@pi-controller/hardware/schemas";
import type { CallContext, StreamReader } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";

export interface OwnKubeNode {
  /** By its name in the mesh; another one of the same name has another uid. */
  readonly cluster: { readonly id: string; readonly uid: string };
  readonly kubeName: string;
  /** A server's peer may control the cluster's pins. */
  readonly role: "server" | "agent";
  /** Of the pod that this peer is, in a cluster that the mesh has not made: see `guest`. */
  readonly account?: ServiceAccount;
}

export interface ServiceAccount {
  readonly namespace: string;
  readonly name: string;
}

/** Port: which node of which cluster this is. */
export interface OwnKubeNodePort {
  /** Undefined while it is in none. */
  get(): OwnKubeNode | undefined;
  /** Calls back when that may have changed. */
  observe(listener: () => void): Unsubscribe;
}

/** A node of the mesh that is one of Kubernetes. */
export interface ClusterNode {
  readonly node: NodeId;
  readonly kubeName: string;
}

/** What an owner says of a reservation. */
export interface HeldPin {
  readonly record: ReservationRecord;
  readonly observed: Observed;
}

/**
 * Port: the pins of all nodes, each asked at its owner. Throws MeshError: UNAVAILABLE and DEADLINE_EXCEEDED when it is not known
 * what has become of a request.
 */
export interface MeshPinsPort {
  describe(node: NodeId, context: CallContext): Promise<NodePinsView>;
  list(node: NodeId, context: CallContext): Promise<readonly HeldPin[]>;
  reserve(node: NodeId, request: Omit<ReservationRequest, "node">, context: CallContext): Promise<HeldPin>;
  write(node: NodeId, grant: Grant, value: GpioValue, context: CallContext): Promise<Observed>;
  /** For as long as it was made for. */
  renew(node: NodeId, grant: Grant, context: CallContext): Promise<void>;
  release(node: NodeId, grant: Grant, context: CallContext): Promise<void>;
  i2c(
    node: NodeId,
    grant: Grant,
    operations: I2cTransaction["operations"],
    context: CallContext,
  ): Promise<BusResult>;
  /** What happens at these reservations of a node. */
  follow(
    query: { readonly node: NodeId; readonly ids: readonly ReservationId[] },
    context: CallContext,
    reader: StreamReader<GpioChange>,
  ): { close(): void };
  /** What a node wrote down of its reservations last. */
  recordsOf(node: NodeId): readonly ReservationRecord[];
  /** Calls back when they are others than before, the node's pins were stopped, or something else is believed of the node. */
  observe(node: NodeId, listener: () => void): Unsubscribe;
}

export type Grant = Pick<ReservationRecord, "id" | "token">;
export type NodePinsView = Pick<NodeGpio, "header" | "pwm" | "i2cBuses" | "spiDevices" | "problem" | "stops">;
