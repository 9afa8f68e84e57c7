// The bytes in this file were produced by protobufjs 7.6.6 from the kubelet's message definitions.
import { expect, it } from "vitest";
import { DRAPlugin } from "../generated/dra_pb.ts";
import { Registration } from "../generated/plugin_registration_pb.ts";
import { methodDefinition } from "../grpc-service.ts";

const GetInfo = methodDefinition(Registration.method.getInfo);
const NotifyRegistrationStatus = methodDefinition(Registration.method.notifyRegistrationStatus);
const NodePrepareResources = methodDefinition(DRAPlugin.method.nodePrepareResources);
const NodeUnprepareResources = methodDefinition(DRAPlugin.method.nodeUnprepareResources);

it("uses the kubelet's paths", () => {
  expect(
    [GetInfo, NotifyRegistrationStatus, NodePrepareResources, NodeUnprepareResources].map(({ path }) => path),
  ).toEqual([
    "/pluginregistration.Registration/GetInfo",
    "/pluginregistration.Registration/NotifyRegistrationStatus",
    "/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodePrepareResources",
    "/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodeUnprepareResources",
  ]);
});

it("encodes the plugin's description", () => {
  const info = { type: "DRAPlugin", name: "pins", endpoint: "/s", supportedVersions: ["v1"] };
  expect(GetInfo.responseSerialize(info).toString("hex")).toBe(
    "0a09445241506c7567696e120470696e731a022f7322027631",
  );
});

it.each([
  ["08011202c3a9", { pluginRegistered: true, error: "é" }],
  ["", { pluginRegistered: false, error: "" }],
])("decodes the registration status '%s'", (hex, status) => {
  expect(NotifyRegistrationStatus.requestDeserialize(Buffer.from(hex, "hex"))).toMatchObject(status);
});

it.each(Object.entries({ NodePrepareResources, NodeUnprepareResources }))(
  "decodes the claims of %s",
  (_name, method) => {
    expect(method.requestDeserialize(Buffer.from("0a0d0a026e73120275311a036c6564", "hex"))).toMatchObject({
      claims: [{ namespace: "ns", uid: "u1", name: "led" }],
    });
  },
);

it("encodes the devices or the error of each prepared claim", () => {
  const devices = [{ requestNames: ["r"], poolName: "p", deviceName: "d", cdiDeviceIds: ["c"] }];
  const bytes = NodePrepareResources.responseSerialize({ claims: { u1: { devices }, u2: { error: "no" } } });
  expect(bytes.toString("hex")).toBe("0a140a027531120e0a0c0a01721201701a01642201630a0a0a027532120412026e6f");
});

it("encodes the success or the error of each unprepared claim", () => {
  const bytes = NodeUnprepareResources.responseSerialize({ claims: { u1: {}, u2: { error: "no" } } });
  expect(bytes.toString("hex")).toBe("0a060a02753112000a0a0a02753212040a026e6f");
});
