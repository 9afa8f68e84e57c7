// The bytes in this file were produced by protobufjs 7.6.6 from the kubelet's message definitions.
import { expect, it } from "vitest";
import { devicePlugin, encodeRegisterRequest } from "./device-plugin-protocol.ts";

const { Allocate, GetDevicePluginOptions, ListAndWatch } = devicePlugin;

it("encodes a registration", () => {
  const bytes = encodeRegisterRequest({ endpoint: "s", resource_name: "b" });
  expect(bytes.toString("hex")).toBe("0a07763162657461311201731a0162");
});

it("encodes the default options as an empty message", () => {
  expect(GetDevicePluginOptions.responseSerialize({})).toHaveLength(0);
});

it("encodes a list of devices", () => {
  const bytes = ListAndWatch.responseSerialize({ devices: [{ ID: "b", health: "Healthy" }] });
  expect(bytes.toString("hex")).toBe("0a0c0a016212074865616c746879");
});

it("decodes an allocation request for one container", () => {
  expect(Allocate.requestDeserialize(Buffer.from("0a030a0162", "hex")).container_requests).toHaveLength(1);
});

it("encodes an allocation, including a container without devices", () => {
  const devices = [{ container_path: "/c", host_path: "/h", permissions: "rw" }];
  const bytes = Allocate.responseSerialize({ container_responses: [{ devices }, { devices: [] }] });
  expect(bytes.toString("hex")).toBe("0a0e1a0c0a022f6312022f681a0272770a00");
});
