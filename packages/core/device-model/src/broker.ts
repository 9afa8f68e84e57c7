// The port through which devices reach the user's MQTT broker.

export interface BrokerListener {
  /**
   * @param isOld the broker had stored it, or it has waited in a stalled connection
   * @param isRetained the broker had stored it; by default, the same as `isOld`
   */
  onMessage(topic: string, payload: string, isOld: boolean, isRetained?: boolean): void;
  /** The client's `problem` has changed. */
  onStatus(): void;
}

export interface BrokerClient {
  /** Why nothing can be sent or received now. */
  readonly problem: BrokerProblem | undefined;
  /** The message is neither retained nor queued: it is dropped while there is a problem, or if its topic is reserved. */
  publish(topic: string, payload: string): void;
  close(): void;
}

export interface BrokerProblem {
  readonly text: string;
  /** Whether only a change of settings can end it. */
  readonly isPermanent: boolean;
}

export interface BrokerTopics {
  readonly read: readonly string[];
  /** Those of `read` that are only hints, such as Home Assistant's status. It is no problem if the broker denies them. */
  readonly optional?: readonly string[];
  readonly written: readonly string[];
}

export interface DeviceBroker {
  /** Home Assistant's. */
  readonly discoveryPrefix: string;
  /** Explains a topic that belongs to the mesh's own devices. Undefined if there is none. */
  refusalOf(topics: BrokerTopics): string | undefined;
  /** Subscribes, also after each reconnection. The listener is not called before this returns. */
  open(topics: BrokerTopics, listener: BrokerListener): BrokerClient;
}

/** A survey has its own connection, because a broker may deliver a button's press once for each filter that matches it. */
export type BrokerUse = "devices" | "survey";
