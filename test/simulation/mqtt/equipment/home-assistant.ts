import { Connection, type Network } from "./connection.ts";
import type { Part } from "./part.ts";

export const HOME_ASSISTANT_STATUS = "homeassistant/status";

/** Only its birth message matters here, because Zigbee2MQTT answers that with its whole cache. */
export function homeAssistant(network: Network): Part {
  const connection: Connection = new Connection(network, {
    will: { topic: HOME_ASSISTANT_STATUS, payload: "offline" },
    onConnected: () => connection.publish({ topic: HOME_ASSISTANT_STATUS, payload: "online" }),
  });
  return { name: "home-assistant", start: () => connection.open(), end: (how) => connection.close(how) };
}
