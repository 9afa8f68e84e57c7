import type { MqttSettings } from "../contract/index.ts";

/** The settings and password for connecting to the broker. */
export interface BrokerAccess {
  readonly settings: MqttSettings;
  readonly password: string | undefined;
}

export interface AcceptedConnection extends BrokerAccess {
  readonly revision: string;
  /** It has a password, which has not reached this node yet. */
  readonly lacksPassword: boolean;
}
