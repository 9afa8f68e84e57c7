// Follows `publishDevices` and `publishGroups` in Zigbee2MQTT's extension/bridge.ts.
import type { DeviceBroker } from "@pi-controller/device-model";
import { type Clock, sleep } from "@pi-controller/runtime";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";

/** Long enough to connect, and to receive a few megabytes. */
const LISTEN_MS = 5_000;
const listSchema = z.array(z.object({ friendly_name: z.string() }));

type Names = ReadonlySet<string> | undefined;

interface Components {
  readonly clock: Clock;
  /** The lists are too large for the devices' own connection. */
  readonly survey: DeviceBroker;
  readonly shutdown: AbortSignal;
}

/** The lookups that are under way, by base topic. All devices of a bridge ask at the same time, and share one download. */
const lookups = new WeakMap<DeviceBroker, Map<string, Promise<Names>>>();

/** The friendly names of a bridge's devices and groups. Undefined if the broker has no list of them. Never rejects. */
export function namesAtBridge(components: Components, baseTopic: string): Promise<Names> {
  const running = lookups.get(components.survey) ?? new Map<string, Promise<Names>>();
  const lookup =
    running.get(baseTopic) ?? download(components, baseTopic).finally(() => running.delete(baseTopic));
  lookups.set(components.survey, running.set(baseTopic, lookup));
  return lookup;
}

async function download({ clock, shutdown, survey }: Components, baseTopic: string): Promise<Names> {
  const [devices, groups] = [`${baseTopic}/bridge/devices`, `${baseTopic}/bridge/groups`];
  const lists = new Map<string, string[]>();
  const onMessage = (topic: string, payload: string): void => {
    const names = listSchema.safeParse(parseJson(payload)).data?.map((each) => each.friendly_name);
    if (names !== undefined) lists.set(topic, names);
  };
  // The groups come first, so that they have arrived whenever the devices have.
  const client = survey.open({ read: [groups, devices], written: [] }, { onMessage, onStatus: () => {} });
  await sleep(clock, LISTEN_MS, shutdown).catch(() => undefined);
  client.close();
  return lists.has(devices) ? new Set([...lists.values()].flat()) : undefined;
}
