import type { Subject } from "../topics.ts";

/** One entity, in the keys of Home Assistant's MQTT discovery. */
export interface Component {
  readonly platform: "binary_sensor" | "button" | "light" | "number" | "sensor" | "switch";
  /** Null takes the device's name. */
  readonly name: string | null;
  readonly state_topic?: string;
  readonly [option: string]: unknown;
}

/** The payload of a device discovery message: https://www.home-assistant.io/integrations/mqtt/#device-discovery-payload */
export interface DiscoveryConfig {
  readonly device: object;
  readonly origin: object;
  readonly components: Readonly<Record<string, Component>>;
  readonly availability?: readonly { readonly topic: string }[];
  readonly availability_mode?: "all";
}

/** Retained payloads by topic. */
export type Values = readonly (readonly [topic: string, payload: string])[];

/** Everything that the broker retains about a device or node. */
export interface Announcement {
  readonly subject: Subject;
  readonly config: DiscoveryConfig;
  readonly values: Values;
}

export const ORIGIN = { name: "Pi-Controller" } as const;

/** Gives each entity its key and unique id. Both include the platform, which Home Assistant cannot change in place. */
export function keyedComponents(
  identifier: string,
  byChannel: readonly (readonly [string, Component])[],
): DiscoveryConfig["components"] {
  return Object.fromEntries(
    byChannel.map(([channel, component]) => {
      const key = `${component.platform}_${channel}`;
      return [key, { ...component, unique_id: `${identifier}_${key}` }];
    }),
  );
}

export function channelOfKey(key: string, platform: string): string {
  return key.slice(platform.length + 1);
}
