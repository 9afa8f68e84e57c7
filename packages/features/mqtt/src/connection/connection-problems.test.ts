import { expect, it } from "vitest";
import { idleStatus } from "../messages.ts";
import { outageFindings, setupProblems } from "./connection-problems.ts";

it.each([
  ["nothing without a connection", idleStatus("off"), []],
  ["no verdict while it connects", idleStatus("connecting"), [{ undecided: "mqtt" }]],
  [
    "an outage once, with an alert",
    idleStatus("failed", "Not authorized"),
    [{ key: "mqtt", text: "Not authorized.", alert: { topic: "sensors" } }],
  ],
  [
    "a refused topic, but no outage, while it is connected",
    idleStatus("connected", "Not authorized"),
    [
      { key: "mqtt", recovery: "The MQTT broker is connected again" },
      { key: "mqtt-setup", text: "Not authorized." },
    ],
  ],
])("reports %s", (_claim, status, expected) => {
  expect([...outageFindings(status), ...setupProblems(status)]).toMatchObject(expected);
});
