import type { MqttSettings } from "../contract/index.ts";

/** The stored password is kept only while this holds, or an editor could have it sent to a server of their own. */
export function isSameLogin(one: MqttSettings, other: MqttSettings): boolean {
  return (
    one.url === other.url && one.userName === other.userName && one.caCertificate === other.caCertificate
  );
}
