import type { StepContext } from "@pi-controller/operations";
import { describe, expect, it } from "vitest";
import type { KubeNodeRecord } from "../records.ts";
import { NOW_MS, pi } from "../testing/facts.fixture.ts";
import { prepareNode } from "./prepare-node.ts";
import type { StepComponents } from "./run-k3s.ts";

const input = {
  cluster: { id: "home", uid: "01K4XG7YQ00000000000000002" },
  kubeName: "pi-a",
  role: "server",
  reason: "The only node",
  version: "v1.37.2+k3s1",
  timeFrom: [],
};

/** A Pi whose memory cgroup stays off. A reboot ends the step, as it ends the peer; only the node's record survives it. */
function stubbornPi(): (operation: string) => Promise<void> {
  let record: KubeNodeRecord | undefined;
  const components = {
    boardOf: () => undefined,
    nodes: { self: "a" },
    clock: { now: () => NOW_MS },
    documents: { mesh: { collection: () => new Map() } },
    own: { get: () => record, put: async (next: KubeNodeRecord) => void (record = { ...next, node: "a" }) },
    host: {
      facts: async () => pi({ memoryCgroup: "off" }),
      enableMemoryCgroup: async () => ({ rebootNeeded: true }),
      reboot: () => Promise.reject(new Error("rebooted")),
    },
  } as unknown as StepComponents;
  return (operation) => {
    const step = prepareNode(components);
    return step.run(step.input.parse(input), { operation, report: () => {} } as unknown as StepContext);
  };
}

describe("preparing a node whose memory cgroup stays off", () => {
  it("reboots only once, then fails with the reason on every retry", async () => {
    const prepare = stubbornPi();
    await expect(prepare("first")).rejects.toThrow("rebooted");
    const failure = { message: expect.stringContaining("memory cgroup is still off"), retryable: false };
    await expect(prepare("first")).rejects.toMatchObject(failure);
    await expect(prepare("first")).rejects.toMatchObject(failure);
  });

  it("reboots again for another operation", async () => {
    const prepare = stubbornPi();
    await expect(prepare("first")).rejects.toThrow("rebooted");
    await expect(prepare("second")).rejects.toThrow("rebooted");
  });
});
