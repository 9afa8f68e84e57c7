import type { Plug } from "../equipment/plug.ts";
import type { MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

/** The node may ask the device before it believes a report. */
const BELIEVES_WITHIN_SECONDS = 2;
const RECOVERS_WITHIN_SECONDS = 65;

/** No state says "off" unless the plug did. Saying nothing is no way out: a plug that can be reached has a state. */
export function shownState(home: MqttHome, plug: Plug): Story {
  const { name, relay } = plug;
  const [wrong, missing] = [new Streak(), new Streak()];
  let hasSaidOff = false;
  home.node.watchers.add({
    onExit: () => (hasSaidOff = false),
    onReceived(message) {
      const report = plug.reportIn(message);
      if (report !== undefined && !home.isKnownReplay(name, message)) hasSaidOff = report === "off";
    },
  });
  return {
    check() {
      if (home.nowMs < home.resident.addedAtMs(name)) return;
      const shown = home.node.stateOf(name)?.values["on"];
      if (shown === 0) home.count("shownOff");
      if (shown === undefined && relay.isOn && home.node.isReady) home.count("onButUnheard");
      if (wrong.count(shown === 0 && relay.isOn && !hasSaidOff) > BELIEVES_WITHIN_SECONDS)
        home.breach("shown states", name, "is shown as off, but is on and has not said otherwise");
      if (missing.count(shown === undefined && home.isClear(plug)) > RECOVERS_WITHIN_SECONDS)
        home.breach("shown states", name, `has no state after ${RECOVERS_WITHIN_SECONDS} s without a fault`);
    },
  };
}
