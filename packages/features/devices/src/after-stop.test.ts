import type { DeviceState } from "@pi-controller/device-model";
import { expect, it } from "vitest";
import { afterStop, unknownNodesText } from "./after-stop.ts";

const output = (nodeName: string, status: DeviceState["status"], reason?: DeviceState["reason"]) =>
  ({ kind: "switch", nodeName, state: { status, values: {}, reason } }) as const;
const stop = { source: "stop", text: "outputs are stopped" };
const wanted = { ...stop, overruled: { text: "thermostat frost wants it on", value: 1 } };

it("lists the stopped outputs that something wants on", () => {
  const device = output("a", "stopped", wanted);
  expect(
    afterStop([device, output("b", "stopped", stop), output("c", "ok", wanted), output("d", "ok")]),
  ).toEqual({
    resuming: [{ device, why: wanted.overruled.text }],
    unknownNodes: [],
  });
});

it("warns of nodes that cannot say which outputs will go on", () => {
  const sensor = { ...output("c", "unknown"), kind: "sensor" } as const;
  const { unknownNodes } = afterStop([
    output("b", "unknown"),
    output("b", "unknown"),
    output("a", "unknown"),
    sensor,
  ]);
  expect(unknownNodesText(unknownNodes)).toMatch(/^Outputs of a, b may switch on/);
});
