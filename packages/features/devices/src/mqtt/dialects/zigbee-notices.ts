// Follows extension/bridge.ts and extension/homeassistant.ts of Zigbee2MQTT.
import type { PayloadFields } from "@pi-controller/schema/payload";
import type { Dialect, Notice } from "./dialect.ts";

/** The second was the default before Zigbee2MQTT 2. */
const HOME_ASSISTANT_STATUS = ["homeassistant/status", "hass/status"];
/** The bridge waits 30 seconds, but may have heard of Home Assistant's start before we did. */
const AFTER_HOME_ASSISTANT_MS = 28_000;

/** Reads what Zigbee2MQTT says about itself, and about the device with this friendly name. */
export function zigbeeNotices(baseTopic: string, name: string): Pick<Dialect, "notice" | "noticeTopics"> {
  const state = `${baseTopic}/bridge/state`;
  const event = `${baseTopic}/bridge/event`;
  const rename = `${baseTopic}/bridge/response/device/rename`;
  const remove = `${baseTopic}/bridge/response/device/remove`;
  const clearedTopics = [`${baseTopic}/${name}`, `${baseTopic}/${name}/availability`];
  return {
    noticeTopics: [state, event, rename, remove, ...HOME_ASSISTANT_STATUS],
    notice(topic, fields) {
      if (fields === undefined)
        return clearedTopics.includes(topic)
          ? gone("It seems to have been renamed or removed in Zigbee2MQTT")
          : undefined;
      if (topic === state) return replayIfOnline(fields, 0);
      if (HOME_ASSISTANT_STATUS.includes(topic)) return replayIfOnline(fields, AFTER_HOME_ASSISTANT_MS);
      if (topic === event && fields["data.friendly_name"] === name) return readEvent(fields);
      if (fields["status"] !== "ok") return undefined;
      if (topic === rename && fields["data.from"] === name)
        return gone(
          `It was renamed to "${fields["data.to"]}" in Zigbee2MQTT. Put that name in mqtt.zigbee2mqtt`,
        );
      return topic === remove && fields["data.id"] === name
        ? gone("It was removed from Zigbee2MQTT")
        : undefined;
    },
  };
}

function replayIfOnline({ state, value }: PayloadFields, afterMs: number): Notice | undefined {
  return String(state ?? value).toLowerCase() === "online" ? { type: "replay", afterMs } : undefined;
}

function readEvent({ type }: PayloadFields): Notice | undefined {
  if (type === "device_leave") return gone("It has left the Zigbee network");
  return type === "device_announce" || type === "device_joined" ? { type: "started" } : undefined;
}

function gone(problem: string): Notice {
  return { type: "gone", problem };
}
