import type {
  BusResult,
  FencingToken,
  GpioChange,
  GpioValue,
  I2cOperation,
  I2cTransaction,
  NodeGpio,
  Observed,
  ReservationId,
  ReservationRecord,
  ReservationRequest,
  SpiTransaction,
} from "@pi-controller/hardware/schemas";
import type { CallOrigin, Feed } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { ErrorCode } from "@pi-controller/schema";
import type { HeldPin } from "../ports.ts";

/** Port: the owner of this node's pins, who grants them and checks each write. All of it throws MeshError. */
export interface PinOwnerPort {
  describe(): Promise<Pick<NodeGpio, "header" | "pwm" | "i2cBuses" | "spiDevices" | "stops">>;
  /** All reservations when no ids are named; those that stand. */
  list(ids: readonly ReservationId[] | undefined, origin: CallOrigin): Promise<readonly HeldPin[]>;
  reserve(request: Omit<ReservationRequest, "node">, origin: CallOrigin): Promise<HeldPin>;
  /** Without a new term it changes nothing, and says whether the reservation stands. */
  renew(id: ReservationId, renewal: { readonly token: FencingToken }, origin: CallOrigin): Promise<unknown>;
  release(
    id: ReservationId,
    options: { readonly token: FencingToken | undefined; readonly force: boolean },
    origin: CallOrigin,
  ): Promise<void>;
  write(
    writes: readonly {
      readonly id: ReservationId;
      readonly token: FencingToken;
      readonly value: GpioValue;
    }[],
    origin: CallOrigin,
  ): Promise<readonly WriteResult[]>;
  i2c(id: ReservationId, transaction: I2cTransaction, origin: CallOrigin): Promise<BusResult>;
  spi(id: ReservationId, transaction: SpiTransaction, origin: CallOrigin): Promise<BusResult>;
}

type WriteResult =
  | { readonly observed: Observed }
  | { readonly error: { readonly code: ErrorCode; readonly detail: string } };

/** Port: the pins of this node. */
export interface NodePinsPort {
  /** As soon as it can be asked. @throws the reason why it cannot */
  readonly owner: () => Promise<PinOwnerPort>;
  readonly changes: () => Feed<GpioChange>;
  /** Calls back when a reservation or an emergency stop has come or gone. */
  readonly observe: (listener: () => void) => Unsubscribe;
  /** What the board is, as `pi-5`. */
  readonly board: () => Promise<string>;
}

/** Port: root's part of this machine, as far as Kubernetes' nodes need it; see `Host` and `PodDevices` of `core/hosts`. */
export interface NodeHostPort {
  nodeKubeconfig(): Promise<string>;
  offerDevices(names: readonly string[]): Promise<void>;
  readonly places: {
    readonly registration: string;
    readonly driver: string;
    readonly ofDevice: (name: string) => string;
  };
}

/** A device that a pod holds, as its containers see it. */
export interface HeldDevice {
  /** As `gpio17`. */
  readonly name: string;
  /** The cluster on whose behalf the pod acts. */
  requester(): CallOrigin["requester"];
  /** @throws MeshError ABORTED when the pod does not hold it any more, as do all others */
  show(): Promise<HeldDeviceView>;
  write(value: GpioValue): Promise<Observed>;
  /** @param address as `0x48`; may be left out where there is one */
  i2c(address: string | undefined, operations: readonly I2cOperation[]): Promise<BusResult>;
  spi(transaction: Omit<SpiTransaction, "token">): Promise<BusResult>;
  /** Edges, writes and safe states as they come, for as long as the pod holds it. */
  changes(signal: AbortSignal): AsyncIterable<GpioChange>;
}

export interface HeldDeviceView {
  readonly device: string;
  readonly purpose: string;
  readonly mode: ReservationRecord["mode"];
  readonly onExpire: ReservationRecord["onExpire"];
  readonly observed: Observed;
}

/** Port: opens a socket that speaks HTTP for one device. @returns what closes it */
export type OpenDeviceSocket = (path: string, device: HeldDevice) => Promise<() => Promise<void>>;
