// The bytes in this file were produced by protobufjs 7.6.6 from the kubelet's message definitions.
import { expect, it } from "vitest";
import { DevicePlugin, Registration } from "../generated/device_plugin_pb.ts";
import { methodDefinition } from "../grpc-service.ts";

const Register = methodDefinition(Registration.method.register);
const Allocate = methodDefinition(DevicePlugin.method.allocate);
const GetDevicePluginOptions = methodDefinition(DevicePlugin.method.getDevicePluginOptions);
const ListAndWatch = methodDefinition(DevicePlugin.method.listAndWatch);

it("uses the kubelet's paths", () => {
  expect([Register, Allocate, GetDevicePluginOptions, ListAndWatch].map(({ path }) => path)).toEqual([
    "/v1beta1.Registration/Register",
    "/v1beta1.DevicePlugin/Allocate",
    "/v1beta1.DevicePlugin/GetDevicePluginOptions",
    "/v1beta1.DevicePlugin/ListAndWatch",
  ]);
});

it("encodes a registration", () => {
  const bytes = Register.requestSerialize({ version: "v1beta1", endpoint: "s", resourceName: "b" });
  expect(bytes.toString("hex")).toBe("0a07763162657461311201731a0162");
});

it("encodes the default options as an empty message", () => {
  expect(GetDevicePluginOptions.responseSerialize({})).toHaveLength(0);
});

it("encodes a list of devices", () => {
  const bytes = ListAndWatch.responseSerialize({ devices: [{ id: "b", health: "Healthy" }] });
  expect(bytes.toString("hex")).toBe("0a0c0a016212074865616c746879");
});

it("decodes an allocation request for one container", () => {
  expect(Allocate.requestDeserialize(Buffer.from("0a030a0162", "hex"))).toMatchObject({
    containerRequests: [{}],
  });
});

it("encodes an allocation, including a container without devices", () => {
  const devices = [{ containerPath: "/c", hostPath: "/h", permissions: "rw" }];
  const bytes = Allocate.responseSerialize({ containerResponses: [{ devices }, { devices: [] }] });
  expect(bytes.toString("hex")).toBe("0a0e1a0c0a022f6312022f681a0272770a00");
});
