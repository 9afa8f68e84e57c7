import { rootCertificates } from "node:tls";
import { parseInput } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { type MqttChange, setMqtt } from "../contract/index.ts";
import { applyChange } from "./apply-change.ts";

const [caCertificate = ""] = rootCertificates;
const mesh = { meshName: "home", hasRole: (role: string) => role !== "ghost" };
const first = { url: "mqtts://broker", userName: "pis", brokerPassword: "hunter2" };
const current = { ...applyChange(undefined, first, mesh), lacksPassword: false };
const apply = (change: MqttChange) =>
  applyChange(current, parseInput(setMqtt.input, change, "connection"), mesh);

describe("a change to the MQTT connection", () => {
  it("keeps omitted settings, including the password", () => {
    expect(apply({ role: "monitor" })).toEqual({
      settings: {
        ...{ url: "mqtts://broker", userName: "pis", role: "monitor" },
        ...{ discoveryPrefix: "homeassistant", baseTopic: "pi-controller/home" },
      },
      password: "hunter2",
    });
  });

  it.each<MqttChange>([
    { url: "mqtts://thief" },
    { url: "mqtt://broker" },
    { userName: "other" },
    { caCertificate },
    { brokerPassword: null },
  ])("drops the password if it could be sent to a different party (%#)", (change) => {
    expect(apply(change).password).toBeUndefined();
  });

  it.each<[MqttChange, string]>([
    [{ url: "broker.local:port" }, "url: must be an address such as"],
    [{ url: "ws://broker" }, "url: must be an address such as"],
    [{ url: "mqtt://broker:70000" }, "url: must be an address such as"],
    [{ url: "mqtt://broker/?password=x" }, "url: must be an address such as"],
    [{ url: "mqtt://pis:hunter2@broker" }, "url: must not contain a user name or password"],
    [{ baseTopic: "home/#" }, "baseTopic: must be letters"],
    [{ role: "ghost" }, "role: must be an existing role"],
    [{ userName: null, brokerPassword: "x" }, "userName: is required"],
    [{ url: "mqtt://broker", caCertificate }, "caCertificate: requires a URL"],
    [{ caCertificate: caCertificate.slice(0, 200) }, "caCertificate: must be a complete certificate"],
    [
      { caCertificate: `${caCertificate}\n-----BEGIN PRIVATE KEY-----` },
      "caCertificate: must not contain a private key",
    ],
  ])("is rejected with the name of the invalid field (%#)", (change, message) => {
    expect(() => apply(change)).toThrow(message);
  });
});

it.each([
  ["broker.local", "mqtt://broker.local"],
  ["192.168.1.5:1884", "mqtt://192.168.1.5:1884"],
  ["broker:8883", "mqtts://broker:8883"],
  ["fd00::1", "mqtt://[fd00::1]"],
  ["mqtt://broker:8883", "mqtt://broker:8883"],
])("stores the broker %s as %s", (typed, url) => {
  const change = setMqtt.input.parse({ url: typed });
  expect(applyChange(undefined, change, { meshName: "home", hasRole: () => true }).settings.url).toBe(url);
});
