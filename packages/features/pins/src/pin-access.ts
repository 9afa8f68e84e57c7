// Pin access for other features. The peer passes these objects to their ports.

import type { ReadonlyDocument } from "@pi-controller/document";
import type { MeshContext } from "@pi-controller/feature";
import type { SupervisedOutputs } from "@pi-controller/hardware";
import type { Amendment } from "@pi-controller/hardware/schemas";
import type { CallContext, StreamReader } from "@pi-controller/procedures";
import { type Emitter, Subscriptions, type Unsubscribe } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { reservationsCollection, stopsCollection } from "./collections.ts";
import {
  type BusResult,
  type GpioChange,
  type GpioValue,
  type I2cTransaction,
  type NodeGpio,
  type Observed,
  type ReservationId,
  type ReservationRecord,
  type ReservationRequest,
  showPins,
  watchPins,
} from "./contract/index.ts";
import { pinOwner } from "./mesh/owner-procedures.ts";
import { errorOfWrite } from "./mesh/pin-writes.ts";
import type { OwnPins } from "./owner/own-pins.ts";
import type { OwnedReservation, PinOwner } from "./owner/pin-owner.ts";
import type { ChangeFeed } from "./owner/reporting/change-ring.ts";
import { settingsCollection } from "./settings/setting.ts";

type Grant = Pick<ReservationRecord, "id" | "token">;
type Documents = Pick<MeshContext["documents"], "mesh" | "node" | "own">;

/** This node's pins, in process. */
export interface LocalPins {
  /** Resolves as soon as the owner takes requests. @throws the reason why it never will */
  readonly owner: () => Promise<PinOwner>;
  /** See `OwnPins.outputs`. */
  readonly outputs: () => Promise<SupervisedOutputs>;
  readonly changes: () => ChangeFeed;
  /** Calls back when a reservation or an emergency stop changes. */
  readonly observe: (listener: () => void) => Unsubscribe;
  /** The board's family, such as `pi-5`. */
  readonly board: () => Promise<string>;
  /** The BCM numbers of the pins that are reserved on their own, rather than as part of a bus. */
  readonly reservedPins: (context: CallContext) => Promise<readonly number[]>;
}

/** The pins of any node, for a caller that is not a user. Each call goes to the owner, which verifies the caller. */
export interface RemotePins {
  describe(
    node: NodeId,
    context: CallContext,
  ): Promise<Omit<NodeGpio, "membership" | "node" | "nodeName" | "status">>;
  list(node: NodeId, context: CallContext): Promise<readonly OwnedReservation[]>;
  reserve(
    node: NodeId,
    request: Omit<ReservationRequest, "node">,
    context: CallContext,
  ): Promise<OwnedReservation>;
  write(node: NodeId, grant: Grant, value: GpioValue, context: CallContext): Promise<Observed>;
  renew(node: NodeId, grant: Grant, context: CallContext): Promise<void>;
  /** See `PinOwner.amend`. */
  amend(node: NodeId, grant: Grant, amendment: Amendment, context: CallContext): Promise<OwnedReservation>;
  /** Whether a device acknowledges this I2C address. */
  probe(
    node: NodeId,
    device: { readonly bus: number; readonly address: number },
    context: CallContext,
  ): Promise<boolean>;
  release(node: NodeId, grant: Grant, context: CallContext): Promise<void>;
  i2c(
    node: NodeId,
    grant: Grant,
    operations: I2cTransaction["operations"],
    context: CallContext,
  ): Promise<BusResult>;
  /** Streams the changes of these reservations. */
  follow(
    query: { readonly node: NodeId; readonly ids: readonly ReservationId[] },
    context: CallContext,
    reader: StreamReader<GpioChange>,
  ): { close(): void };
  /** The reservations in the node's document, which may be out of date. */
  recordsOf(node: NodeId): readonly ReservationRecord[];
  /** Calls back when the node's reservations, emergency stops or membership state change. */
  observe(node: NodeId, listener: () => void): Unsubscribe;
}

/** @param stopEvents reports the stops that are set or cleared here, which a full disk keeps out of the documents */
export function localPins(
  { boardOf, calls, documents, network }: Pick<MeshContext, "boardOf" | "calls" | "documents" | "network">,
  own: Pick<OwnPins, "changes" | "outputs" | "owner">,
  stopEvents: Pick<Emitter<void>, "on">,
): LocalPins {
  return {
    owner: () => own.owner(),
    outputs: () => own.outputs(),
    changes: () => own.changes,
    observe(listener) {
      const subscriptions = observePins(documents, documents.own, listener);
      subscriptions.add(stopEvents.on(listener));
      return () => subscriptions.end();
    },
    board: async () => boardOf(network.self)?.family ?? "unknown",
    async reservedPins(context) {
      const { header } = await calls.call(showPins, { id: network.self }, context);
      return header.flatMap(({ bus, gpio, reservation }) =>
        gpio === null || reservation === null || bus !== null ? [] : [gpio],
      );
    },
  };
}

export function remotePins({
  calls,
  documents,
  feeds,
  membership,
}: Pick<MeshContext, "calls" | "documents" | "feeds" | "membership">): RemotePins {
  return {
    describe: (node, context) => calls.call(pinOwner.describe, { node }, context),
    list: (node, context) => calls.call(pinOwner.list, { node, ids: null }, context),
    reserve: (node, request, context) => calls.call(pinOwner.reserve, { node, request }, context),
    async write(node, { id, token }, value, context) {
      const writes = [{ id, token: token ?? "", value }];
      const [result] = await calls.call(pinOwner.write, { node, writes }, context);
      if (result === undefined)
        throw new MeshError("UNAVAILABLE", "The node returned no result for the write");
      if ("error" in result) throw errorOfWrite(result.error);
      return result.observed;
    },
    async renew(node, { id, token }, context) {
      await calls.call(pinOwner.renew, { node, id, renewal: { token: token ?? "" } }, context);
    },
    amend: (node, { id, token }, amendment, context) =>
      calls.call(pinOwner.amend, { node, id, token: token ?? "", amendment }, context),
    probe: async (node, { address, bus }, context) =>
      (await calls.call(pinOwner.scan, { node, bus, only: address }, context)).includes(address),
    async release(node, { id, token }, context) {
      await calls.call(pinOwner.release, { node, id, token, force: false }, context);
    },
    i2c(node, { id, token }, operations, context) {
      const transaction = { token: token ?? "", operations };
      return calls.call(pinOwner.i2c, { node, id, transaction }, context);
    },
    follow: ({ ids, node }, context, reader) =>
      feeds.follow(watchPins, { node, id: ids.join(",") }, context, reader),
    recordsOf: (node) => documents.node(node).collection(reservationsCollection).all(),
    observe(node, listener) {
      const subscriptions = observePins(documents, documents.node(node), listener);
      subscriptions.add(
        membership.observe((changed) => {
          if (changed === node) listener();
        }),
      );
      return () => subscriptions.end();
    },
  };
}

/** Calls back when a node's reservations change, its emergency stops, or the mesh-wide stops. */
function observePins({ mesh }: Documents, node: ReadonlyDocument, listener: () => void): Subscriptions {
  const subscriptions = new Subscriptions();
  subscriptions.add(
    node.collection(reservationsCollection).observe(listener),
    node.collection(stopsCollection).observe(listener),
    mesh.collection(settingsCollection).observe(listener),
  );
  return subscriptions;
}
