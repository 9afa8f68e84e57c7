import type { HandoverRequest } from "@pi-controller/feature/recovery";
import { MeshError } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { type WiringHandoverComponents, wiringHandover } from "./handover.ts";

const REPORT = {
  hostname: "old",
  settings: ["label room=shed"],
  selectingName: ["Deployment default/valve"],
  selectingId: [],
  lonePods: [],
  volumes: ["default/data"],
};

async function plan({ isSilent = false, keepName = true, wasMember = true }) {
  const call = async () => {
    if (isSilent) throw new MeshError("UNAVAILABLE", "No answer");
    return REPORT;
  };
  const old = wasMember ? [{ node: "old", kubeName: "old", role: "agent" }] : [];
  const handover = wiringHandover({
    clusters: () => [{ id: "home", nodes: [{ node: "server", kubeName: "server", role: "server" }, ...old] }],
    calls: { call },
    isAlive: () => true,
    nameOf: (node: string) => node,
  } as unknown as WiringHandoverComponents);
  const request = { oldNode: "old", oldName: "old", newNode: "new", keepName } as HandoverRequest;
  const saved = await handover.save?.("old");
  return {
    tasks: await handover.tasks(request, saved),
    said: (await handover.remarks?.(request, saved))?.join("\n"),
  };
}

it("lists workloads that select the old name only if the name changes", async () => {
  expect((await plan({})).said).toContain("cannot follow: Deployment default/valve. Make them select new");
  expect((await plan({ keepName: false })).said).not.toContain("valve");
});

it("lists the volumes that are lost, and the settings that are inherited", async () => {
  expect((await plan({ keepName: false })).said).toMatch(
    /inherits: label room=shed.*cannot follow: default\/data/s,
  );
});

it("hands over the wiring of a node that was removed from its cluster first", async () => {
  expect((await plan({ wasMember: false })).tasks).toHaveLength(1);
});

it("keeps the replacement open while the node's cluster does not answer", async () => {
  const { tasks } = await plan({ isSilent: true });
  await expect(tasks[0]?.run()).rejects.toThrow("No answer");
});
