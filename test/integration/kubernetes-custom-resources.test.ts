import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import type { KubeObject } from "../k3s/api/object.ts";
import { valve, valveDefinition } from "../k3s/api/valves.fixture.ts";
import { type K3sMachine, K3sMachines } from "../support/k3s-machines.ts";
import { Cleanup } from "../support/peer-process.ts";

/** What people do with custom resources, by a real kubectl. */
describe.skipIf(skipWithout(capabilities.kubernetes))("custom resources by kubectl", () => {
  const cleanup = new Cleanup();
  let machine: K3sMachine;
  let directory: string;

  const apply = (object: KubeObject, ...args: readonly string[]): Promise<string> => {
    const file = join(directory, "object.json");
    writeFileSync(file, JSON.stringify(object));
    return machine.kubectl("apply", "--filename", file, ...args);
  };

  beforeAll(async () => {
    directory = cleanup.temporaryDirectory();
    machine = (await K3sMachines.create(cleanup)).add("pi-a");
    await machine.startServer();
    await apply(valveDefinition);
    await machine.kubectl("wait", "--for=condition=Established", "crd/valves.example.org");
  }, 60_000);
  afterAll(() => cleanup.run());

  it("applies them, and refuses unknown fields and wrong values", async () => {
    expect(await apply(valve({ line: 4, node: "pi-a" }))).toBe("valve.example.org/main created");
    await expect(apply(valve({ line: 4, colour: "red" }))).rejects.toThrow('unknown field "spec.colour"');
    await expect(apply(valve({ line: 40 }, "other"))).rejects.toThrow(
      "spec.line: Invalid value: 40: spec.line in body should be less than or equal to 27",
    );
    await expect(apply(valve({ line: 5 }))).rejects.toThrow("line is immutable");
    expect(await apply(valve({ line: 4, tags: ["a"] }), "--server-side", "--force-conflicts")).toContain(
      "serverside-applied",
    );
  });

  it("explains their fields", async () => {
    expect(await machine.kubectl("explain", "valves.spec.line")).toMatch(
      /KIND: +Valve[^]*FIELD: line <integer>[^]*Number of the line\./,
    );
  });

  it("prints their columns, found by a condition", async () => {
    await apply(valve({ line: 7 }, "shown"));
    const status = JSON.stringify({ status: { conditions: [{ type: "Ready", status: "True" }] } });
    await machine.kubectl("patch", "va/shown", "--subresource=status", "--type=merge", "--patch", status);
    expect(await machine.kubectl("get", "va", "shown")).toMatch(/NAME +LINE +READY\nshown +7 +True/);
    expect(await machine.kubectl("get", "va", "--field-selector=spec.node=none", "--output=name")).toBe("");
  });
});
