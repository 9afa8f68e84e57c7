// A device whose topics and payloads its owner has typed.
import type { DeviceSettings, MqttAddress } from "../../contract/index.ts";
import { coverWord, type Dialect, fromPercent, onOff, toPercent } from "./dialect.ts";

/** Stands for a dimmer's level in `payloadOn`. */
const LEVEL = "{level}";
const STATE_FIELDS = ["state", "ison"];
/** The topic of a first-generation Shelly's button. Only its last event's count tells the next press from a repeat. */
const SHELLY_EVENTS = /^(shellies\/.+)\/input_event\/\d+$/;

export function typed({ kind }: DeviceSettings, address: MqttAddress): Dialect {
  const {
    commandTopic = "",
    field,
    maxLevel,
    payloadOff,
    payloadOn,
    payloadStop,
    positionTopic,
    topic = "",
  } = address;
  const shelly = kind === "button" && address.sleeps !== true ? SHELLY_EVENTS.exec(topic)?.[1] : undefined;
  return {
    topics: [topic],
    availability: [],
    queries: shelly === undefined ? [] : [[`${shelly}/command`, "update"]],
    read(_topic, fields) {
      const word = STATE_FIELDS.map((name) => fields[name]).find((each) => each !== undefined);
      const value = field === undefined ? (fields["value"] ?? fields["action"] ?? word) : fields[field];
      if (kind !== "dimmer" && kind !== "cover") return { fields, state: value };
      const percent = toPercent(value, maxLevel);
      if (percent === undefined) return { state: value ?? word };
      const implied = kind === "dimmer" ? onOff(percent) : undefined;
      return { percent, state: word === value ? implied : (word ?? implied) };
    },
    set(value) {
      const payload = (value > 0 ? payloadOn : payloadOff) ?? (kind === "dimmer" ? LEVEL : onOff(value));
      return [[commandTopic, String(payload).replaceAll(LEVEL, String(fromPercent(value, maxLevel)))]];
    },
    move(order) {
      const word = coverWord(order);
      if (word === undefined) return positionTopic === undefined ? [] : [[positionTopic, String(order)]];
      return [
        [
          commandTopic,
          String({ Open: payloadOn, Close: payloadOff, Stop: payloadStop }[word] ?? word.toUpperCase()),
        ],
      ];
    },
  };
}
