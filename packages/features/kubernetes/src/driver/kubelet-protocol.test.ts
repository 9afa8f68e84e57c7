// The bytes in this file were produced by protobufjs 7.6.6 from the kubelet's message definitions.
import { expect, it } from "vitest";
import { driverService, registrationService } from "./kubelet-protocol.ts";

const { GetInfo, NotifyRegistrationStatus } = registrationService;
const { NodePrepareResources, NodeUnprepareResources } = driverService;

it("encodes the plugin's description", () => {
  const info = { type: "DRAPlugin", name: "pins", endpoint: "/s", supported_versions: ["v1"] };
  expect(GetInfo.responseSerialize(info).toString("hex")).toBe(
    "0a09445241506c7567696e120470696e731a022f7322027631",
  );
});

it.each([
  ["08011202c3a9", { plugin_registered: true, error: "é" }],
  ["", { plugin_registered: false, error: "" }],
])("decodes the registration status '%s'", (hex, status) => {
  expect(NotifyRegistrationStatus.requestDeserialize(Buffer.from(hex, "hex"))).toEqual(status);
});

it.each(Object.entries(driverService))("decodes the claims of %s", (_name, method) => {
  expect(method.requestDeserialize(Buffer.from("0a0d0a026e73120275311a036c6564", "hex"))).toEqual({
    claims: [{ namespace: "ns", uid: "u1", name: "led" }],
  });
});

it("encodes the devices or the error of each prepared claim", () => {
  const devices = [{ request_names: ["r"], pool_name: "p", device_name: "d", cdi_device_ids: ["c"] }];
  const bytes = NodePrepareResources.responseSerialize({ claims: { u1: { devices }, u2: { error: "no" } } });
  expect(bytes.toString("hex")).toBe("0a140a027531120e0a0c0a01721201701a01642201630a0a0a027532120412026e6f");
});

it("encodes the success or the error of each unprepared claim", () => {
  const bytes = NodeUnprepareResources.responseSerialize({ claims: { u1: {}, u2: { error: "no" } } });
  expect(bytes.toString("hex")).toBe("0a060a02753112000a0a0a02753212040a026e6f");
});
