// Frames between the radio and the devices, as lines of JSON. Clusters, commands and attributes have zigbee-herdsman's names.

export type Attributes = Readonly<Record<string, number>>;

/** From the radio to a device. */
export interface Request {
  readonly sequence: number;
  readonly address: number;
  readonly cluster: string;
  readonly command: string;
  readonly payload: Attributes;
}

/** An unsolicited frame from a device. */
export type Notification =
  | { readonly type: "announce" }
  | { readonly type: "report"; readonly cluster: string; readonly attributes: Attributes }
  | {
      readonly type: "command";
      readonly cluster: string;
      readonly command: string;
      readonly payload: Attributes;
    };

export interface Answer {
  readonly type: "answer";
  /** All of the device's attributes. Undefined if the request did not reach it. */
  readonly attributes: Attributes | undefined;
}

/** From a device to the radio. */
export type DeviceFrame = (Answer | Notification) & Pick<Request, "address" | "sequence">;

export const COORDINATOR_ADDRESS = 0;

export function ieeeAddressOf(address: number): string {
  return `0x00124b00${address.toString(16).padStart(8, "0")}`;
}
