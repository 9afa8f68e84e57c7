import type { MqttHome } from "../mqtt/home.ts";
import type { Story } from "../mqtt/stories/story.ts";
import type { Invariant } from "./invariant.ts";

/** Long enough for everything to reconnect, and then for the most patient story to give up. */
const SETTLE_MS = 95_000;

/** Checks the stories of a home, each of which reports under an invariant of its own. */
export function storiesHold(home: MqttHome, stories: readonly Story[]): Invariant {
  let healedAtMs: number | undefined;
  return {
    name: "mqtt devices",
    check() {
      for (const story of stories) story.check();
    },
    *settled() {
      healedAtMs ??= home.nowMs;
      for (const wish of home.resident.pending) yield `the resident could not ${wish}`;
      if (home.nowMs - healedAtMs < SETTLE_MS) yield "the devices are still being watched";
      else home.log(`situations: ${JSON.stringify(home.situations)}`);
    },
  };
}
