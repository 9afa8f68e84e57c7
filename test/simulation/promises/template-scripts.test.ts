// Devices with commands in node templates. The commands really run.
import { sleep } from "@pi-controller/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { SupervisedRunner } from "../../../packages/features/jobs/src/runner/supervised-runner.ts";
import { Applier } from "../../../packages/features/templates/src/applier.ts";
import { createOwn, expectNodes, home, inLab, label, labels, save } from "./template-lab.ts";

const printing = (value: number) => ({
  name: "load",
  kind: "sensor",
  source: "command",
  command: `echo ${value}`,
});
const saveFor = (node: { readonly id: string }, ...devices: object[]) =>
  save({ devices, jobNodes: [node.id] });

function expectState(expected: object): Promise<void> {
  const check = async () =>
    expect(await home.send("GET devices/pi-b-load")).toMatchObject({ state: expected });
  return home.slowly(home.until(check));
}

const expectReading = (value: number) => expectState({ status: "ok", values: { value } });

function expectServices(...ids: string[]): Promise<void> {
  const items = ids.map((id) => ({ id }));
  return home.slowly(home.until(async () => expect(await home.send("GET jobs")).toMatchObject({ items })));
}

it("a template runs a device's command only while its jobNodes name the node", () =>
  inLab(async () => {
    await save({ devices: [printing(1)] });
    await expectNodes({ state: "applied", problem: expect.stringContaining("jobNodes") });
    await expectServices();
    await saveFor(home.shed, printing(1));
    await expectReading(1);
    await saveFor(home.first, printing(1));
    await expectServices();
  }));

it("a template's command follows its entry, outlasts a power cut, and ends with the template", () =>
  inLab(async () => {
    await saveFor(home.shed, printing(1));
    await expectReading(1);
    await saveFor(home.shed, printing(2));
    await expectReading(2);
    await home.shed.powerOff();
    await home.shed.boot();
    await expectNodes({ state: "applied" });
    await expectReading(2);
    await home.send("DELETE node-templates/bench");
    await expectServices();
  }));

it("a node does not start a command that was withdrawn while it was off", () =>
  inLab(async () => {
    await saveFor(home.shed, printing(1));
    await expectReading(1);
    await home.shed.powerOff();
    await home.wait(60_000);
    await home.send("DELETE node-templates/bench");
    const start = vi.spyOn(SupervisedRunner.prototype, "start");
    // A slow card delays the node's first pass.
    const apply = vi.spyOn(Applier.prototype, "apply");
    apply.mockImplementationOnce(async function (this: Applier, ...args) {
      await sleep(home.clock, 10_000);
      return this.apply(...args);
    });
    onTestFinished(() => void vi.restoreAllMocks());
    await home.shed.boot();
    await expectNodes();
    await expectServices();
    expect(start).not.toHaveBeenCalled();
  }));

it("a template's script output can be switched, and its command ends with the node's label", () =>
  inLab(async () => {
    await saveFor(home.shed, { name: "load", kind: "switch", source: "command", command: "true" });
    const switchOn = () => home.send("POST devices/pi-b-load/state", { value: "on" });
    await home.slowly(home.until(switchOn));
    await expectState({ status: "ok", values: { on: 1 } });
    await home.slowly(label({}));
    await expectServices();
    await expectNodes();
  }));

it("a template's script output refuses an on once its node has lost the label, and stays off when that is back", () =>
  inLab(async () => {
    await saveFor(home.shed, { name: "load", kind: "switch", source: "command", command: "true" });
    const switchOn = () => home.send("POST devices/pi-b-load/state", { value: "on" });
    await home.slowly(home.until(switchOn));
    await home.slowly(label({}));
    await expectServices();
    await home.slowly(home.wait(2_000));
    await expect(home.slowly(switchOn())).rejects.toThrow(/template's labels.*jobNodes.*--command/);
    await home.slowly(label(labels));
    await expectState({ status: "ok", values: { on: 0 } });
  }));

it("a user's script output refuses an on once its job has been deleted", () =>
  inLab(async () => {
    await createOwn({ name: "pi-b-load", kind: "switch", source: "command", command: "true" });
    const switchOn = () => home.send("POST devices/pi-b-load/state", { value: "on" });
    await home.slowly(home.until(switchOn));
    await home.slowly(home.send("DELETE jobs/sensor-pi-b-load"));
    await home.slowly(home.wait(2_000));
    await expect(home.slowly(switchOn())).rejects.toThrow("nobody has signed it");
  }));

it("a node that may not run a template's script output can leave the template", () =>
  inLab(async () => {
    await save({ devices: [{ name: "load", kind: "switch", source: "command", command: "true" }] });
    await expectNodes({ state: "applied" });
    await label({});
    await expectNodes();
  }));

it("a user's own command for a template's device stands until the user deletes that device", () =>
  inLab(async () => {
    await saveFor(home.shed, printing(1));
    await expectReading(1);
    await home.send("PATCH devices/pi-b-load", { command: "echo 5" });
    await expectReading(5);
    await saveFor(home.shed, printing(2));
    await expectNodes({ state: "failed", problem: expect.stringContaining("Delete the device") });
    await home.send("DELETE devices/pi-b-load");
    await expectReading(2);
  }));

it("a template's service cannot be paused or deleted as a job", () =>
  inLab(async () => {
    await saveFor(home.shed, printing(1));
    await expectReading(1);
    home.entry = home.shed;
    for (const route of ["POST jobs/sensor-pi-b-load/pause", "DELETE jobs/sensor-pi-b-load"])
      await expect(home.send(route)).rejects.toThrow("belongs to the node template bench");
  }));

it("a replacement runs the template's commands in the old node's place", () =>
  inLab(async () => {
    await saveFor(home.shed, printing(1));
    await expectReading(1);
    await home.shed.powerOff();
    await home.wait(60_000);
    const newNode = home.pis[2]?.id;
    await home.send("POST replacements", { oldNode: home.shed.id, newNode, password: home.password });
    await expectNodes({ node: newNode, state: "applied" });
    await expectReading(1);
    await save({ devices: [printing(2)], jobNodes: [newNode] });
    await expectReading(2);
  }));

it("a template with a command's secrets is refused", () =>
  inLab(async () => {
    const saving = saveFor(home.shed, { ...printing(1), secrets: { TOKEN: "hidden" } });
    await expect(saving).rejects.toThrow(/devices\[0\]\.secrets.*sealed to one node/);
  }));
