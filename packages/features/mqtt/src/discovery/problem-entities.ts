// Blocks, trips and alarms. They are only sensors: nothing can be reset or lifted over MQTT.
import {
  activeBlocks,
  awaitsBlocks,
  type DeviceState,
  type Protection,
  type RuleAlarm,
} from "@pi-controller/device-model";
import { NO_VALUE, OFFLINE, ONLINE, type Subject, type Topics } from "../topics.ts";
import { type Announcement, type Component, keyedComponents, ORIGIN } from "./announcement.ts";

/** An alarm is published like a device, under a name that no device can have. */
const ALARM_PREFIX = "_alarm_";

/** The state and the reason share a message, so an automation that the state triggers reads the matching reason. */
function problemSensor(name: string, topic: string): Component {
  return {
    platform: "binary_sensor",
    name,
    device_class: "problem",
    state_topic: topic,
    json_attributes_topic: topic,
    // Home Assistant would warn of the empty message that clears the topic. It leaves `state` out of the attributes by itself.
    value_template: `{{ value_json.state if value else '${NO_VALUE}' }}`,
    json_attributes_template: "{{ value or '{}' }}",
  };
}

const PROTECTIONS = ["blocked", "tripped"] as const;
type ProtectionName = (typeof PROTECTIONS)[number];

/**
 * The problem sensors of a device in this state.
 *
 * @param announced the keys of its entities so far. A device that is starting shows no protection, and must not lose them
 */
export function protectionNames(
  { protection, status }: DeviceState,
  announced: readonly string[],
): ProtectionName[] {
  if (protection === undefined)
    return PROTECTIONS.filter((name) => status === "unknown" && announced.includes(`binary_sensor__${name}`));
  const { blocks, rules, trip } = protection;
  // A moved or replaced output arrives before its rules, and Home Assistant would delete the entity in between.
  const canBeBlocked = rules.length + blocks.length > 0 || (trip !== undefined && awaitsBlocks(trip));
  return canBeBlocked ? ["blocked", "tripped"] : ["tripped"];
}

/** @param nodeStatus their only availability topic, so that they stay visible while the device has failed */
export function protectionEntities(
  names: readonly ProtectionName[],
  topicOf: (name: string) => string,
  nodeStatus: string,
): [string, Component][] {
  return names.map((name) => [
    // The underscore tells it from a sensor's channel of that name.
    `_${name}`,
    {
      ...problemSensor(name === "blocked" ? "Blocked" : "Tripped", topicOf(name)),
      availability: [{ topic: nodeStatus }],
    },
  ]);
}

export function protectionPayloads(protection: Protection | undefined): [name: string, payload: string][] {
  if (protection === undefined) return [];
  const { trip } = protection;
  const blocks = activeBlocks(protection);
  const blocked = {
    state: blocks.length > 0 ? "ON" : "OFF",
    reason: blocks.map(({ text }) => text).join("; ") || undefined,
    rules: blocks.map(({ rule }) => rule),
    condition_unknown: blocks.length > 0 && blocks.every(({ isUnknown }) => isUnknown),
    lifted_until: protection.blocks.flatMap(({ lifted }) => lifted?.until ?? []).sort()[0],
  };
  const tripped = { state: trip ? "ON" : "OFF", reason: trip?.text, cause: trip?.cause, since: trip?.since };
  return [
    ["blocked", JSON.stringify(blocked)],
    ["tripped", JSON.stringify(tripped)],
  ];
}

/** @returns the rule whose alarm this subject is, if it is one */
export function ruleOfSubject({ id, type }: Subject): string | undefined {
  return type === "device" && id.startsWith(ALARM_PREFIX) ? id.slice(ALARM_PREFIX.length) : undefined;
}

export function announceAlarm(
  topics: Topics,
  alarm: RuleAlarm,
  { showsNode, showsReadings }: { readonly showsNode: boolean; readonly showsReadings: boolean },
): Announcement {
  const { displayName, isRunning, node, rule } = alarm;
  const subject: Subject = { type: "device", id: ALARM_PREFIX + rule };
  const identifier = topics.identifier(subject);
  const [topic, availability] = [topics.state(subject, "alarm"), topics.availability(subject.id)];
  const value = [topic, alarmPayload(alarm, showsReadings)] as const;
  return {
    subject,
    config: {
      device: {
        identifiers: [identifier],
        name: displayName ?? rule,
        manufacturer: ORIGIN.name,
        model: "Rule",
        via_device: showsNode ? topics.identifier({ type: "node", id: node }) : undefined,
      },
      origin: ORIGIN,
      availability: [{ topic: topics.status(node) }, { topic: availability }],
      availability_mode: "all",
      components: keyedComponents(identifier, [["alarm", problemSensor("Alarm", topic)]]),
    },
    // In this order, disabling a raised alarm does not look like an all-clear.
    values: isRunning ? [value, [availability, ONLINE]] : [[availability, OFFLINE], value],
  };
}

function alarmPayload({ problem, raised, severity, title }: RuleAlarm, showsReadings: boolean): string {
  const otherwise = problem === undefined ? "OFF" : NO_VALUE;
  const reason = showsReadings ? (raised?.text ?? problem) : raised && title;
  return JSON.stringify({ state: raised ? "ON" : otherwise, title, severity, reason, since: raised?.since });
}
