import { storiesHold } from "./invariants/mqtt-devices.ts";
import { ProcessesEnd } from "./invariants/processes.ts";
import { MqttHome } from "./mqtt/home.ts";
import { Outages } from "./mqtt/outages.ts";
import { furnish } from "./mqtt/stories/index.ts";
import type { Plan } from "./plan/fault.ts";
import type { Parts } from "./run.ts";
import type { Workload } from "./workload/workload.ts";
import type { World } from "./world/world.ts";

/** Devices on MQTT, which have their own power, timers and buttons. The first member owns them all. */
export function mqttParts(_plan: Plan, world: World): Parts {
  const [machine] = world.machines;
  if (machine === undefined) throw new RangeError("The world has no machine");
  const home = new MqttHome(world, machine);
  const stories = furnish(home);
  const outages = new Outages(world, home);
  const living: Workload = {
    name: "resident",
    begin() {
      for (const part of [...home.programs, ...home.devices]) part.start();
      for (const story of stories) void story.play?.();
    },
    end() {
      home.resident.isDone = true;
    },
  };
  return {
    workloads: [living],
    invariants: [storiesHold(home, stories), new ProcessesEnd()],
    apply: (_world, fault) => outages.apply(fault),
  };
}
