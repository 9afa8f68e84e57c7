// Follows extension/publish.ts of Zigbee2MQTT, and converters/toZigbee.ts of zigbee-herdsman-converters.
import type { DeviceClass } from "@pi-controller/device-model";
import type { PayloadFields } from "@pi-controller/schema/payload";
import type { DeviceSettings, MqttAddress } from "../../contract/index.ts";
import {
  coverWord,
  type Dialect,
  fromPercent,
  type Message,
  onOff,
  type Traits,
  toPercent,
} from "./dialect.ts";
import { zigbeeNotices } from "./zigbee-notices.ts";

export const DEFAULT_BASE_TOPIC = "zigbee2mqtt";
const POWER_ON_PROPERTIES = ["power_on_behavior", "power_outage_memory"];
const FULL_BRIGHTNESS = 254;
/** Some covers say which way they move, in `moving` or `motor_state`. */
const MOTIONS: ReadonlyMap<unknown, string> = new Map([
  ["UP", "opening"],
  ["DOWN", "closing"],
  ["opening", "opening"],
  ["closing", "closing"],
  ["STOP", "stopped"],
  ["stopped", "stopped"],
]);

/** The properties of contacts and detectors, with their classes. `true` is closed or detected. */
export const CONTACT_PROPERTIES: ReadonlyMap<string, DeviceClass | undefined> = new Map<
  string,
  DeviceClass | undefined
>([
  ["contact", "door"],
  ["water_leak", "leak"],
  ["occupancy", "motion"],
  ["presence", "occupancy"],
  ["smoke", "smoke"],
  ["gas", "gas"],
  ["carbon_monoxide", "gas"],
  ["rain", "rain"],
  ["vibration", "motion"],
]);

export function zigbee2mqtt(settings: DeviceSettings, address: MqttAddress): Dialect {
  const { kind } = settings;
  const { baseTopic = DEFAULT_BASE_TOPIC, field, part, zigbee2mqtt: friendlyName = "" } = address;
  const topic = `${baseTopic}/${friendlyName}`;
  const own = (property: string): string => (part === undefined ? property : `${property}_${part}`);
  const send = (verb: "get" | "set", properties: object): Message[] => {
    const entries = Object.entries(properties).map(([name, value]): [string, unknown] => [own(name), value]);
    return [[`${topic}/${verb}`, JSON.stringify(Object.fromEntries(entries))]];
  };
  const all = [...CONTACT_PROPERTIES.keys()];
  const detectors = [...all.filter((name) => CONTACT_PROPERTIES.get(name) === settings.class), ...all].map(
    own,
  );
  const isInput = kind === "sensor" || kind === "contact" || kind === "button";
  return {
    topics: [topic],
    availability: [`${baseTopic}/bridge/state`, `${topic}/availability`],
    queries: isInput ? [] : send("get", kind === "cover" ? { position: "" } : { state: "" }),
    ignoresStopAtRest: true,
    powerOnAdvice: `Set its power_on_behavior or power_outage_memory to off in Zigbee2MQTT${
      part === undefined ? "" : ", or add its other relays as devices with a class"
    }`,
    startOff: ({ feedsOtherLoad, startOffSetting }) =>
      feedsOtherLoad === true ? [] : [[`${topic}/set`, JSON.stringify(startOffSetting)]],
    bridge: { baseTopic, friendlyName, echoedField: own(kind === "cover" ? "position" : "state") },
    ...zigbeeNotices(baseTopic, friendlyName),
    read(_topic, fields) {
      if (kind === "button") return { state: fields[field ?? "action"] };
      if (kind === "contact")
        return { state: fields[field ?? detectors.find((name) => name in fields) ?? ""] };
      const state = fields[own("state")];
      if (kind === "cover") {
        const motion = MOTIONS.get(fields[own("moving")] ?? fields[own("motor_state")]);
        return { state: motion ?? state, percent: toPercent(fields[own("position")]) };
      }
      const traits = traitsOf(fields, part);
      return { fields, state, traits, percent: toPercent(fields[own("brightness")], FULL_BRIGHTNESS) };
    },
    set: (value) =>
      send("set", {
        state: onOff(value),
        ...(kind === "dimmer" && value > 0 && { brightness: fromPercent(value, FULL_BRIGHTNESS) }),
      }),
    setTimer: (seconds) =>
      seconds === Infinity ? [] : send("set", { state: "ON", on_time: seconds, off_wait_time: 0 }),
    move(order) {
      const state = coverWord(order)?.toUpperCase();
      return send("set", state === undefined ? { position: order } : { state });
    },
  };
}

/** A device with several relays has a setting for each, or one for all. */
function traitsOf(fields: PayloadFields, part: MqttAddress["part"]): Traits | undefined {
  const own = part === undefined ? [] : POWER_ON_PROPERTIES.map((name) => `${name}_${part}`);
  const property = [...own, ...POWER_ON_PROPERTIES].find((name) => (fields[name] ?? undefined) !== undefined);
  if (property === undefined) return undefined;
  const off = typeof fields[property] === "boolean" ? false : "off";
  const traits = { startsOff: fields[property] === off, startOffSetting: { [property]: off } };
  const otherParts = Object.keys(fields)
    .flatMap((name) => /^state_(.+)$/.exec(name)?.[1] ?? [])
    .filter((each) => each !== `${part}`);
  if (own.includes(property) || otherParts.length === 0) return { ...traits, feedsOtherLoad: false };
  const otherPartsOn = otherParts.filter((each) => fields[`state_${each}`] === "ON");
  return { ...traits, feedsOtherLoad: otherPartsOn.length > 0, otherPartsOn };
}
