// Which devices the clients of each release can read. They reject a whole list that has another. gRPC was released with the same filter.
import { followsSun } from "@pi-controller/device-model";
import {
  type DeviceChange,
  type DeviceSettings,
  hasNewerClass,
  isNewerDevice,
} from "@pi-controller/devices/contract";
import type { StreamMessage } from "@pi-controller/procedures";
import { parseInput } from "@pi-controller/schema";
import * as z from "zod";

/** What release 0.1.0 (`basic`) or 0.2.0 (`all`) knows, or everything. */
const kindsSchema = z.enum(["all", "basic", "latest"]);
type Kinds = z.infer<typeof kindsSchema>;

export function isOfKinds(kinds: Kinds, settings: DeviceSettings): boolean {
  if (kinds === "basic") return !isNewerDevice(settings);
  return (
    kinds === "latest" ||
    !(settings.kind === "sequence" || isNewerThermostat(settings) || hasNewerClass(settings))
  );
}

/** Whether release 0.2.0 would fail on a thermostat's schedule, or save the thermostat without its outputs or its `pid`. */
function isNewerThermostat({ cool, heat, pid, schedule = [] }: DeviceSettings): boolean {
  return (
    (heat ?? cool ?? pid) !== undefined ||
    schedule.some(({ at, target }) => followsSun(at) || target === "off")
  );
}

export interface NarrowedStream {
  readonly query: Readonly<Record<string, unknown>>;
  /** Takes each message in order. @returns undefined if nothing is left of it */
  readonly narrow: (message: StreamMessage<unknown>) => StreamMessage<unknown> | undefined;
}

/** Takes `kinds` out of a query of `devices.watch`, and applies it to the messages. @throws MeshError INVALID_ARGUMENT */
export function narrowDeviceStream(given: unknown): NarrowedStream {
  const { kinds, ...query } = parseInput(
    z.looseObject({ kinds: kindsSchema.default("basic") }),
    given,
    "query",
  );
  let hidden = new Set<string>();
  function narrowChange({ devices, states }: DeviceChange): DeviceChange[] {
    if (devices !== undefined) {
      hidden = new Set(devices.flatMap(({ name, settings }) => (isOfKinds(kinds, settings) ? [] : name)));
      return [{ devices: devices.filter(({ name }) => !hidden.has(name)), states }];
    }
    const shown = Object.entries(states).filter(([name]) => !hidden.has(name));
    return shown.length === 0 ? [] : [{ states: Object.fromEntries(shown) }];
  }
  return {
    query,
    narrow(message) {
      if (message.kind !== "changes") return message;
      const changes = (message.changes as readonly DeviceChange[]).flatMap(narrowChange);
      return changes.length === 0 ? undefined : { ...message, changes };
    },
  };
}
