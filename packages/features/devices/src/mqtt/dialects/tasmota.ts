// Follows Tasmota's support_command.ino, and its drivers for buttons and shutters.
import type { PayloadFields } from "@pi-controller/schema/payload";
import type { DeviceSettings, MqttAddress } from "../../contract/index.ts";
import { readState } from "../words.ts";
import {
  coverWord,
  type Dialect,
  fromPercent,
  type Message,
  onOff,
  type Report,
  type Traits,
  toPercent,
  within,
} from "./dialect.ts";
import { withProbeIds } from "./tasmota-probes.ts";

const MOTIONS: ReadonlyMap<unknown, string> = new Map([
  [1, "opening"],
  [0, "stopped"],
  [-1, "closing"],
]);

/** With SetOption4, these commands answer on a topic of their own instead of RESULT. */
const OWN_ANSWERS = ["STATE", "PULSETIME", "POWERONSTATE", "DIMMER", "CHANNEL"];
/** With this PowerOnState, PulseTime switches the relay on instead of off. */
const INVERTED_PULSE_TIME = 5;
/** 123 seconds, which outlasts a planned restart. The odd number tells it from a limit that the owner has set. */
const BACKSTOP_PULSE_TIME = 223;

export function tasmota({ kind }: DeviceSettings, address: MqttAddress): Dialect {
  const { field, part = 1, tasmota: name = "" } = address;
  const fullTopic = name.includes("%prefix%") ? name.replace(/\/$/, "") : `%prefix%/${name}`;
  const topicOf = (prefix: string, last: string): string =>
    `${fullTopic.replace("%prefix%", prefix)}/${last}`;
  const command = (word: string, payload: number | string = ""): Message => [
    topicOf("cmnd", word),
    String(payload),
  ];
  // A device with one relay leaves the number out.
  const power = Number(part) === 1 ? "POWER" : `POWER${part}`;
  const powerTopics = [...new Set([power, `POWER${part}`])].map((each) => topicOf("stat", each));
  const result = topicOf("stat", "RESULT");
  // Either can get lost.
  const bootTopics = [topicOf("tele", "INFO1"), topicOf("tele", "INFO3")];
  const isOutput = kind === "switch" || kind === "dimmer";

  function readOutput(topic: string, fields: PayloadFields): Report {
    const traits = traitsOf(fields, Number(part), address);
    return {
      state:
        fields[`POWER${part}`] ??
        fields[power] ??
        (powerTopics.includes(topic) ? fields["value"] : undefined),
      percent: toPercent(fields[traits.levelCommand ?? "Dimmer"]),
      traits,
    };
  }

  function readInput(topic: string, all: PayloadFields): Report {
    const fields = topic.endsWith("/STATUS10") ? within(all, "StatusSNS") : all;
    if (kind === "cover") {
      const { Direction: direction, Position: position } = within(fields, `Shutter${part}`);
      return { state: MOTIONS.get(direction), percent: toPercent(position) };
    }
    const input = field ?? `${kind === "button" ? "Button" : "Switch"}${part}`;
    const coverage = topic.endsWith("/STATUS10") ? "full" : undefined;
    return { fields: withProbeIds(fields), coverage, state: fields[`${input}.Action`] ?? fields[input] };
  }

  // With SetOption4, a shutter reports on a topic of its own.
  const results = kind === "cover" ? [result, topicOf("stat", "SHUTTER")] : [result];
  const readings = kind === "button" ? [] : [topicOf("tele", "SENSOR"), topicOf("stat", "STATUS10")];
  return {
    topics: isOutput
      ? [
          result,
          ...powerTopics,
          ...OWN_ANSWERS.map((each) => topicOf("stat", each)),
          topicOf("tele", "STATE"),
        ]
      : [...readings, ...(kind === "sensor" ? [] : results)],
    availability: [topicOf("tele", "LWT")],
    queries: kind === "button" ? [] : [isOutput ? command("STATE") : command("STATUS", 10)],
    // In older firmware, a bare POWER cancels a running PulseTime.
    fallbackQueries: [command(power)],
    traitQueries: isOutput ? [command("PowerOnState"), command(`PulseTime${part}`)] : [],
    ignoresStopAtRest: true,
    powerOnAdvice: "Enter PowerOnState 0 in its console, which applies to all its relays",
    startOff: ({ feedsOtherLoad }) => (feedsOtherLoad === false ? [command("PowerOnState", 0)] : []),
    clearTimer: [command(`TimedPower${part}`)],
    noticeTopics: bootTopics,
    notice: (topic) => (bootTopics.includes(topic) ? { type: "started" } : undefined),
    read: isOutput ? readOutput : readInput,
    set: (value, traits) => [
      ...(kind === "dimmer" && value > 0
        ? [command(traits?.levelCommand ?? "Dimmer", fromPercent(value))]
        : []),
      command(power, onOff(value)),
    ],
    // Unlike PulseTime, TimedPower is not stored, so it neither wears the flash nor outlasts the device's use here.
    setTimer(seconds, { hasBackstop, lacksTimer }) {
      if (seconds === Infinity) return [command(`TimedPower${part}`)];
      return [
        lacksTimer && hasBackstop ? command(power, "ON") : command(`TimedPower${part}`, seconds * 1_000),
      ];
    },
    setBackstop: (isSet) => [command(`PulseTime${part}`, isSet ? BACKSTOP_PULSE_TIME : 0)],
    move(order) {
      const word = coverWord(order);
      return [
        word === undefined ? command(`ShutterPosition${part}`, order) : command(`Shutter${word}${part}`),
      ];
    },
  };
}

function traitsOf(fields: PayloadFields, relay: number, address: MqttAddress): Traits {
  const pulseTime = fields[`PulseTime${relay}.Set`];
  const powerOnState = fields["PowerOnState"];
  const refused = fields["Command"] === "Unknown" ? String(fields["Input"] ?? "TimedPower") : "";
  // With SetOption68, each channel is a light of its own.
  const levelCommand = [`Channel${relay}`, `Dimmer${relay}`].find((name) => name in fields);
  // Only the answer to STATE lists several relays.
  const hasAllRelays = "POWER" in fields || "Uptime" in fields;
  const isOtherOn = (name: string): boolean =>
    /^POWER\d+$/.test(name) && name !== `POWER${relay}` && readState(String(fields[name]), address) !== false;
  return {
    ...(hasAllRelays && { feedsOtherLoad: Object.keys(fields).some(isOtherOn) }),
    ...(typeof pulseTime === "number" && {
      maxOnMs: pulseTimeMs(pulseTime),
      hasBackstop: pulseTime === BACKSTOP_PULSE_TIME,
    }),
    ...(typeof powerOnState === "number" && {
      startsOff: powerOnState === 0,
      isLimitInverted: powerOnState === INVERTED_PULSE_TIME,
    }),
    ...(/^TimedPower/i.test(refused) && { lacksTimer: true }),
    ...(levelCommand !== undefined && { levelCommand }),
  };
}

/** As `SetPulseTimer` in support_tasmota.ino: tenths of a second up to 111, and seconds plus 100 above that. */
function pulseTimeMs(setting: number): number {
  if (setting <= 0 || setting === BACKSTOP_PULSE_TIME) return Infinity;
  return setting > 111 ? (setting - 100) * 1_000 : setting * 100;
}
