import { Connection } from "../equipment/connection.ts";
import type { MqttHome } from "../home.ts";
import { type Story, Streak } from "./story.ts";

const NAME = "tank";
const TOPIC = "tank/level";
const RESUMES_WITHIN_SECONDS = 10;

/** A reading that is still fresh survives an orderly restart or reboot. Its sensor reports too rarely to hide a loss. */
export function sleepySensor(home: MqttHome): Story {
  const { node, resident } = home;
  const will = { topic: "tank/status", payload: "offline" };
  const connection = new Connection(home, { will, onConnected: () => {} });
  const missing = new Streak();
  let isOwed = false;
  node.watchers.add({
    onExit() {
      isOwed &&= node.machine.state === "stopping";
      if (isOwed) home.count("readingOutlastsNode");
    },
  });
  return {
    async play() {
      const channels = { value: { unit: "%" } };
      connection.open();
      await resident.add(NAME, {
        kind: "sensor",
        channels,
        staleAfterSeconds: 86_400,
        mqtt: { topic: TOPIC },
      });
      await resident.every(10_000, () => isOwed || connection.publish({ topic: TOPIC, payload: "50" }));
    },
    check() {
      const isFresh = node.stateOf(NAME)?.status === "ok";
      isOwed ||= isFresh;
      if (missing.count(isOwed && !isFresh && node.isListening) > RESUMES_WITHIN_SECONDS)
        home.breach("readings", NAME, "has lost a fresh reading");
    },
  };
}
