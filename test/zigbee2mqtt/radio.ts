import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { setImmediate } from "node:timers/promises";
import { type Attributes, COORDINATOR_ADDRESS, type DeviceFrame, ieeeAddressOf } from "./frames.ts";
import { type Cluster, Zcl, type ZclFrame, Zdo } from "./herdsman.ts";

type Origin = Pick<DeviceFrame, "address" | "sequence"> & { readonly cluster: string };

/** Zigbee2MQTT's defaults. */
const NETWORK = { panID: 0x1a62, extendedPanID: "0xdddddddddddddddd", channel: 11, nwkUpdateID: 0 };

/** An adapter for zigbee-herdsman, which reaches the test's devices over a socket instead of a USB stick. */
export class Radio extends EventEmitter {
  readonly #socket: Socket;
  /** By sequence number. */
  readonly #waiting = new Map<number, (attributes: Attributes | undefined) => void>();

  constructor(socket: Socket) {
    super();
    this.#socket = socket;
  }

  async start(): Promise<"resumed"> {
    void this.#listen();
    return "resumed";
  }

  async stop(): Promise<void> {
    this.#socket.destroy();
  }

  async getCoordinatorIEEE(): Promise<string> {
    return ieeeAddressOf(COORDINATOR_ADDRESS);
  }

  async getCoordinatorVersion(): Promise<object> {
    return { type: "test", meta: {} };
  }

  async getNetworkParameters(): Promise<object> {
    return NETWORK;
  }

  async supportsBackup(): Promise<boolean> {
    return false;
  }

  /** The devices are paired already, so joining and its broadcast have no effect. */
  async permitJoin(): Promise<void> {}

  async sendZclFrameToAll(): Promise<void> {}

  /** Accepts every binding. */
  async sendZdo(): Promise<readonly [status: number]> {
    return [Zdo.Status.SUCCESS];
  }

  /** @returns the response to a read. @throws if the device does not acknowledge the frame */
  async sendZclFrameToEndpoint(
    _ieeeAddress: string,
    address: number,
    _endpoint: number,
    { cluster, command, header, payload }: ZclFrame,
  ): Promise<object | undefined> {
    const origin = { address, sequence: header.transactionSequenceNumber, cluster: cluster.name };
    const answer = Promise.withResolvers<Attributes | undefined>();
    this.#waiting.set(origin.sequence, answer.resolve);
    this.#socket.write(`${JSON.stringify({ ...origin, command: command.name, payload })}\n`);
    const attributes = await answer.promise;
    if (attributes === undefined) throw new Error("MAC_NO_ACK");
    if (command.name !== "read") return undefined;
    const known = recordsOf(cluster, attributes);
    const records = (payload as { attrId: number }[]).map(
      ({ attrId }) =>
        known.find((each) => each.attrId === attrId) ?? { attrId, status: Zcl.Status.UNSUPPORTED_ATTRIBUTE },
    );
    return this.#deliver(origin, "readRsp", records);
  }

  async #listen(): Promise<void> {
    for await (const line of createInterface({ input: this.#socket })) {
      this.#receive(JSON.parse(line) as DeviceFrame);
      // A real radio never delivers two frames in one turn of the event loop.
      await setImmediate();
    }
    this.emit("disconnected");
  }

  #receive(frame: DeviceFrame): void {
    if (frame.type === "answer") this.#waiting.get(frame.sequence)?.(frame.attributes);
    else if (frame.type === "command") this.#deliver(frame, frame.command, frame.payload);
    else if (frame.type === "report")
      this.#deliver(frame, "report", recordsOf(Zcl.Utils.getCluster(frame.cluster), frame.attributes));
    else {
      const device = { nwkAddress: frame.address, eui64: ieeeAddressOf(frame.address) };
      this.emit("zdoResponse", Zdo.ClusterId.END_DEVICE_ANNOUNCE, [Zdo.Status.SUCCESS, device]);
    }
  }

  /** Hands a frame to zigbee-herdsman as bytes, and returns it in that form. */
  #deliver({ address, cluster, sequence }: Origin, command: string, payload: object): object {
    const isGlobal = command === "report" || command === "readRsp";
    const isFromServer = isGlobal || command in Zcl.Utils.getCluster(cluster).commandsResponse;
    const type = isGlobal ? Zcl.FrameType.GLOBAL : Zcl.FrameType.SPECIFIC;
    const direction = isFromServer ? Zcl.Direction.SERVER_TO_CLIENT : Zcl.Direction.CLIENT_TO_SERVER;
    const frame = Zcl.Frame.create(type, direction, true, undefined, sequence, command, cluster, payload, {});
    const received = {
      address,
      clusterID: frame.cluster.ID,
      header: frame.header,
      data: frame.toBuffer(),
      endpoint: 1,
      destinationEndpoint: 1,
      groupID: 0,
      linkquality: 120,
      wasBroadcast: false,
    };
    this.emit("zclPayload", received);
    return received;
  }
}

/** The attributes that belong to the cluster, as ZCL's records. */
function recordsOf(cluster: Cluster, attributes: Attributes): { readonly attrId: number }[] {
  return Object.entries(cluster.attributes)
    .filter(([name]) => name in attributes)
    .map(([name, { ID, type }]) => ({
      attrId: ID,
      status: Zcl.Status.SUCCESS,
      dataType: type,
      attrData: attributes[name],
    }));
}
