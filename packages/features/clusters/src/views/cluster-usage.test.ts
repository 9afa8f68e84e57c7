import { expect, it } from "vitest";
import { clusterUsage } from "./cluster-usage.ts";

const value = {
  cpuUsage: 0.25,
  memoryTotalBytes: 8,
  memoryUsedBytes: 2,
  diskTotalBytes: 32,
  diskUsedBytes: 4,
};
const machines = ["a", "b", "c", "outsider"].map((id) => ({
  id,
  board: { cpuCores: 4 },
  metrics: { value },
}));
const member = (node: string, isAlive = true) => ({ record: { node }, isAlive, health: undefined });

it("adds up the online members, with their data disks where those are known", () => {
  const storage = { totalBytes: 500, usedBytes: 100 };
  const health = { node: "a", version: null, certificateExpiresAt: null, drift: [], storage };
  expect(clusterUsage([{ ...member("a"), health }, member("b"), member("c", false)], machines)).toEqual({
    nodes: 2,
    cpu: { totalCores: 8, usedCores: 2 },
    memory: { totalBytes: 16, usedBytes: 4 },
    storage: { totalBytes: 532, usedBytes: 104 },
  });
});

it("reports no usage while no member is measured", () => {
  expect(clusterUsage([member("new")], machines)).toBeUndefined();
});
