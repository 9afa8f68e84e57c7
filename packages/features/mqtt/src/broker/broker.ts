import type { BrokerAccess } from "../connection/broker-access.ts";
import { TLS_PORT } from "../contract/index.ts";

export interface BrokerMessage {
  readonly topic: string;
  readonly payload: string;
  /** It was published with the retain flag, now or earlier. */
  readonly isRetained: boolean;
}

export interface ConnectOptions extends BrokerAccess {
  readonly clientId: string;
  /** The retained message that the broker publishes if the connection breaks. */
  readonly will?: { readonly topic: string; readonly payload: string };
  /** The broker drops larger messages. */
  readonly maxPacketBytes?: number;
  readonly onMessage: (message: BrokerMessage) => void;
  /** Breaks the connection at any time. Its reason is reported as the cause. */
  readonly signal: AbortSignal;
}

/** One connection with a clean session. It never reconnects, and queues nothing once it is closed. */
export interface BrokerSession {
  /** Resolves with the cause when the connection has ended. */
  readonly closed: Promise<Error>;
  publish(topic: string, payload: string, options: { readonly retain: boolean }): void;
  /** Publishes an empty message, and waits for the broker to accept it, unless that has only QoS 0. @throws MeshError UNAVAILABLE */
  probe(topic: string): Promise<void>;
  /**
   * @param options.marksOnlyReplays a live message never has `isRetained`, even if the broker also stores it
   * @throws MeshError UNAVAILABLE
   */
  subscribe(filter: string, options?: { readonly marksOnlyReplays: boolean }): Promise<void>;
  unsubscribe(filter: string): void;
  /** Sends what is still buffered, and disconnects without the will. */
  close(): void;
}

/** Port: connects to an MQTT broker. @throws MeshError UNAVAILABLE, with the cause in words */
export type ConnectBroker = (options: ConnectOptions) => Promise<BrokerSession>;

export interface BrokerAddress {
  readonly host: string;
  readonly port: number;
  readonly isTls: boolean;
}

export function brokerAddress(url: string): BrokerAddress {
  const { hostname, port, protocol } = new URL(url);
  const isTls = protocol === "mqtts:";
  const defaultPort = isTls ? TLS_PORT : 1883;
  return { host: hostname.replaceAll(/[[\]]/g, ""), port: port === "" ? defaultPort : Number(port), isTls };
}
