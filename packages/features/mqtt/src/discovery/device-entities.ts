import type { Channel, DeviceInfo, DeviceState } from "@pi-controller/device-model";
import { OFFLINE, ONLINE, type Subject, type Topics, topicNameOf } from "../topics.ts";
import {
  type Announcement,
  type Component,
  keyedComponents,
  ORIGIN,
  stateNamesOf,
  type Values,
} from "./announcement.ts";
import { controlOf, coverOf, type DeviceTopics, thermostatModes } from "./controls.ts";
import { derivedName, statePayloads } from "./device-states.ts";
import { protectionEntities, protectionNames } from "./problem-entities.ts";
import { wattsPerRate } from "./sensor-classes.ts";
import { sensorOf } from "./sensors.ts";

const POWER: Channel = { name: "power", type: "gauge", unit: "W", decimals: 0 };

/** The key is part of the entity's unique id, so it must never change. */
type Entity = readonly [key: string, component: Component];

export interface DeviceExposure {
  /** Without this right, an output appears as a sensor. */
  readonly mayOperate: boolean;
  /** Whether its node is published too. */
  readonly showsNode: boolean;
}

export interface DeviceAnnouncement extends Announcement {
  /** The values for a later state. */
  readonly valuesOf: (state: DeviceState) => Values;
  /** Whether a later state has the same entities. */
  readonly fits: (state: DeviceState) => boolean;
}

/** @param announced the keys of the entities that the broker has for it */
export function announceDevice(
  topics: Topics,
  { info, state }: { readonly info: DeviceInfo; readonly state: DeviceState },
  { mayOperate, showsNode }: DeviceExposure,
  announced: readonly string[] = [],
): DeviceAnnouncement {
  const subject: Subject = { type: "device", id: topicNameOf(info) };
  const identifier = topics.identifier(subject);
  const own: DeviceTopics = {
    state: (name) => topics.state(subject, name),
    command: topics.command(subject.id),
  };
  const availability = topics.availability(subject.id);
  const protections = protectionNames(state, announced);
  const config = {
    device: {
      identifiers: [identifier],
      name: info.displayName,
      manufacturer: ORIGIN.name,
      model: capitalised(info.kind),
      suggested_area: info.room,
      via_device: showsNode ? topics.identifier({ type: "node", id: info.node }) : undefined,
    },
    origin: ORIGIN,
    availability: [{ topic: topics.status(info.node) }, { topic: availability }],
    availability_mode: "all",
    components: keyedComponents(identifier, [
      ...entitiesOf(info, own, mayOperate),
      ...protectionEntities(protections, own.state, topics.status(info.node)),
    ]),
  } as const;
  const names = stateNamesOf(config.components);
  const valuesOf = (current: DeviceState): Values => {
    const states: Values = statePayloads(info, current)
      .filter(([name]) => names.has(name))
      .map(([name, payload]) => [own.state(name), payload]);
    // Availability comes after good values and before missing ones, so that no old value is ever shown as current.
    const isAvailable = current.status === "ok" || current.status === "stopped";
    return isAvailable ? [...states, [availability, ONLINE]] : [[availability, OFFLINE], ...states];
  };
  const fits = (current: DeviceState) => protectionNames(current, announced).join() === protections.join();
  return { subject, config, values: valuesOf(state), valuesOf, fits };
}

function entitiesOf(info: DeviceInfo, topics: DeviceTopics, mayOperate: boolean): Entity[] {
  const [first, ...others] = info.channels;
  if (first === undefined) return [];
  if (info.kind === "cover") return [[first.name, coverOf(info, topics, mayOperate)]];
  const control = mayOperate ? controlOf(info, first, topics) : undefined;
  if (control?.platform === "climate") return [[first.name, control]];
  const sensors = (control === undefined ? info.channels : others).flatMap((channel) =>
    channelEntities(info, channel, topics),
  );
  return [
    ...(control === undefined ? [] : [[first.name, control] as const]),
    ...consumptionEntities(info, topics),
    ...sensors,
    ...meterEntities(info, topics),
    ...(info.kind === "thermostat" ? [modeEntity(info, topics, mayOperate)] : []),
  ];
}

function channelEntities(info: DeviceInfo, channel: Channel, topics: DeviceTopics): Entity[] {
  if (channel.hidden === true) return [];
  const isCount = info.kind === "counter" && channel.type === "total";
  const isEnergyRate = info.kind === "counter" && info.meter === "energy" && channel.name === "rate";
  const component = {
    ...sensorOf(info, channel),
    name: channel.displayName ?? defaultName(info, channel),
    state_topic: topics.state(channel.name),
    // The power says the same in W. This option leaves an entity that Home Assistant already has as it is.
    ...(isEnergyRate && { enabled_by_default: false }),
  };
  return [[isCount ? "reading" : channel.name, component]];
}

/** Null takes the device's name. */
function defaultName({ channels, kind, meter }: DeviceInfo, { name, type }: Channel): string | null {
  if (kind === "counter" && type === "total") return "Reading";
  // The channel is called `temperature` whatever the thermostat regulates.
  if (kind === "thermostat") return name === "temperature" ? "Reading" : capitalised(name);
  if (kind !== "sensor") return name === channels[0]?.name ? null : capitalised(name);
  if (name !== "value" || channels.length > 1) return capitalised(name);
  return meter === undefined ? null : "Reading";
}

/** The channel that `consumed` and `today` refer to. */
function meteredChannel({ channels, kind, meter }: DeviceInfo): Channel | undefined {
  return kind === "counter" || meter !== undefined
    ? channels.find(({ type }) => type === "total")
    : undefined;
}

/**
 * The entity for the energy dashboard. Home Assistant books every rise of a total as consumption, and after a fall the whole
 * new value. So it gets `consumed`, which only ever falls to zero.
 */
function consumptionEntities(info: DeviceInfo, topics: DeviceTopics): Entity[] {
  const total = meteredChannel(info);
  if (total === undefined) return [];
  const name = derivedName(info, "consumed");
  const component = { ...sensorOf(info, total), state_class: "total_increasing", name: null };
  return [
    [info.kind === "counter" ? total.name : "_consumed", { ...component, state_topic: topics.state(name) }],
  ];
}

function meterEntities(info: DeviceInfo, topics: DeviceTopics): Entity[] {
  const total = meteredChannel(info);
  if (total === undefined) return [];
  const today = derivedName(info, "today");
  const ofToday: Entity = [
    today,
    { ...sensorOf(info, total), name: "Today", state_topic: topics.state(today) },
  ];
  return [
    ...(wattsPerRate(info) === undefined ? [] : channelEntities(info, POWER, topics)),
    ...(info.meter === undefined ? [] : [ofToday]),
  ];
}

/** For a thermostat that is no `climate` entity. */
function modeEntity(info: DeviceInfo, topics: DeviceTopics, mayOperate: boolean): Entity {
  const common = { name: "Mode", state_topic: topics.state("mode") };
  if (!mayOperate) return ["mode", { ...common, platform: "sensor" }];
  const options = thermostatModes(info);
  // The mode may become `auto` before Home Assistant has heard of a new schedule.
  const template = `{{ value if value in ${JSON.stringify(options)} else 'None' }}`;
  return [
    "mode",
    { ...common, platform: "select", command_topic: topics.command, options, value_template: template },
  ];
}

function capitalised(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1).replaceAll("_", " ");
}
